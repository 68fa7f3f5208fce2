/** The architectures that nodes can be built for, from the table beside this file. lib.sh is the same for shell scripts. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

export interface Architecture {
  /** Debian's name, which CLUSTER_OS_ARCH and the packages' file names use. */
  readonly debian: string;
  readonly triplet: string;
  readonly uname: string;
  readonly node: string;
  /** Go's name, which OCI images and Kubernetes use too. */
  readonly go: string;
  /** The e_machine field of an ELF header. */
  readonly elfMachine: number;
  /** The absolute path at which programs expect the dynamic loader. */
  readonly loader: string;
  readonly cc: string;
  readonly cxx: string;
  /** The flag that selects C23. */
  readonly cStandard: string;
  readonly strip: string;
  /** "-arm64", or empty for the default. It keeps the names of caches and files apart. */
  readonly suffix: string;
}

function parseRow(row: string, index: number): Architecture {
  const [debian = "", triplet = "", uname = "", node = "", go = "", machine = "", loader = ""] =
    row.split(/ +/);
  const prefix = index === 0 ? "" : `${triplet}-`;
  return {
    ...{ debian, triplet, uname, node, go, loader },
    elfMachine: Number(machine),
    cc: `${prefix}gcc`,
    cxx: `${prefix}g++`,
    // Debian 12's cross compiler is GCC 12, which has only the draft's name and some of its features.
    cStandard: index === 0 ? "-std=c23" : "-std=c2x",
    strip: `${triplet}-strip`,
    suffix: index === 0 ? "" : `-${debian}`,
  };
}

export const ARCHITECTURES: readonly Architecture[] = readFileSync(join(import.meta.dirname, "table"), "utf8")
  .split("\n")
  .filter((line) => line !== "" && !line.startsWith("#"))
  .map(parseRow);

/** Finds an architecture by Debian's name. Without a name, returns the default. */
export function architectureNamed(name: string | undefined): Architecture {
  const found = ARCHITECTURES.find(({ debian }) => name === undefined || name === "" || debian === name);
  if (found !== undefined) return found;
  const known = ARCHITECTURES.map(({ debian }) => debian).join(" ");
  throw new Error(
    `Cannot build for the architecture "${name ?? ""}". Set ARCH (or CLUSTER_OS_ARCH) to one of: ${known}.`,
  );
}

/** The architecture of this build. */
export const TARGET: Architecture = architectureNamed(process.env["CLUSTER_OS_ARCH"]);

/** The architecture of the build host, which is always the default one. */
export const HOST: Architecture = architectureNamed(undefined);

export const IS_CROSS_BUILD: boolean = TARGET !== HOST;

/** The variables with which `go build` compiles for an architecture. */
export function goEnvironment({ go, cc }: Architecture): Readonly<Record<string, string>> {
  return { GOOS: "linux", GOARCH: go, CC: cc };
}
