import { readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { TARGET } from "../architecture/index.ts";
import { ALL_PACKAGES, PACKAGE_NAMES, type PackageName } from "./packages.ts";

export const REPOSITORY = resolve(import.meta.dirname, "../..");

/** The content-addressed cache of all builds of this repository. */
export const CACHE =
  process.env["CLUSTER_OS_CACHE"] ??
  join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "cluster-os");

/** A directory of the cache for files of the target architecture. Each architecture has its own, so that none evicts another. */
export function cacheOf(name: string): string {
  return join(CACHE, name + TARGET.suffix);
}

export interface Args {
  /** The output directory. */
  readonly out: string;
  /** The directory of the apps, each with src/main.ts. */
  readonly apps: string;
  readonly packages: readonly PackageName[];
  /** A Kubernetes minor version other than the default, for example "v1.35". */
  readonly kubernetes: string | undefined;
}

export const USAGE = `usage: node tools/deb/build.ts [--out DIR] [--apps DIR] [--kubernetes vX.Y] [PACKAGE...]
packages: ${ALL_PACKAGES.join(" ")} (default: ${PACKAGE_NAMES.join(", ")})`;

/** The Kubernetes minor version of new clusters, for example "v1.37". */
export function defaultMinor(): string | undefined {
  const modules = readFileSync(join(REPOSITORY, "tools/kube/go.mod"), "utf8");
  return /^\tk8s\.io\/kubernetes (v\d+\.\d+)\./m.exec(modules)?.[1];
}

/** Parses the command line. Throws a TypeError if it does not match {@link USAGE}. */
export function parse(argv: readonly string[]): Args {
  const { values, positionals } = parseArgs({
    args: [...argv],
    options: {
      out: { type: "string", default: join(REPOSITORY, "dist") },
      apps: { type: "string", default: join(REPOSITORY, "apps") },
      kubernetes: { type: "string" },
    },
    allowPositionals: true,
  });
  const packages = positionals.map((name) => {
    const known = ALL_PACKAGES.find((one) => one === name);
    if (known === undefined) throw new TypeError(`there is no package ${name}`);
    return known;
  });
  return {
    out: resolve(values.out),
    apps: resolve(values.apps),
    kubernetes: values.kubernetes && values.kubernetes !== defaultMinor() ? values.kubernetes : undefined,
    packages: packages.length > 0 ? packages : PACKAGE_NAMES,
  };
}
