/** Reads the bundles of tools/release/bundle.ts. Members are only ever streamed by name, so the archive cannot choose any path. */
import { createHash } from "node:crypto";
import { open, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { readFileIfExists } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { z } from "zod";
import { architectureOf } from "../../dpkg.ts";

/** Format 2 is format 1 without packages for amd64. Release 0.1.0 would take such a bundle for one that it has installed. */
const FORMAT = 2;
const MAX_TEXT_BYTES = 4 << 20;
const TRUSTED_SIGNERS = "/etc/cluster-os/allowed_signers";
const COPY_AGAIN = "download or copy it again";

const Version = z.string().regex(/^\d[A-Za-z0-9.+~-]{0,63}$/);
const Package = z.object({
  name: z.string().regex(/^[a-z0-9][a-z0-9.+-]+$/),
  size: z.int().min(1),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  control: z.string(),
});
const StoredManifest = z.object({
  format: z.int().min(1).max(FORMAT),
  version: Version,
  /** The oldest release that can run beside this one. */
  upgradesFrom: Version,
  /** The VERSION_CODENAME of the system that its Debian packages are for. */
  suite: z.string(),
  /** Set if its Debian packages are new dependencies, and not updates. */
  hasOnlyDependencies: z.boolean().optional(),
  /** The packages for amd64, as the members NAME.deb. */
  packages: z.array(Package),
  /** Those for other architectures, as the members ARCHITECTURE/NAME.deb. Release 0.1.0 ignores them. */
  architectures: z.record(z.string().regex(/^[a-z0-9]+$/), z.array(Package)).optional(),
});
type StoredManifest = z.infer<typeof StoredManifest>;

export interface BundledPackage extends z.infer<typeof Package> {
  /** Its path in the bundle. Default: NAME.deb. */
  readonly member?: string;
}

/** A bundle's manifest as it applies to one architecture. */
export interface Manifest extends Omit<StoredManifest, "packages" | "architectures"> {
  readonly architecture: string;
  /** Empty if the bundle has none for this architecture. */
  readonly packages: readonly BundledPackage[];
  /** All architectures for which the bundle has packages. */
  readonly architectures: readonly string[];
}

/** `nodes` names those that have the `architecture`. */
export function lacksArchitecture(architecture: string, nodes: string): Error {
  return new Error(
    `the bundle has no packages for ${architecture}, the architecture of ${nodes}; use the release's bundle for all ` +
      `architectures, or build one with: make image ARCH=${architecture} && make release`,
  );
}

const extracting = (bundle: string, member: string): string[] => [
  "--extract",
  "--to-stdout",
  "--occurrence",
  "--force-local",
  `--file=${bundle}`,
  member,
];

async function readMember(bundle: string, member: string): Promise<string | undefined> {
  const options = { reject: false, stripFinalNewline: false, maxBuffer: MAX_TEXT_BYTES } as const;
  const { failed, stdout } = await execa("tar", extracting(bundle, member), options);
  return failed ? undefined : stdout;
}

/**
 * Reads the manifest for `architecture`, by default that of the system below `root`, and checks its signature. The keys that
 * accepted it are left in `scratch` as `signers`.
 */
export async function readManifest(
  bundle: string,
  root: string,
  scratch: string,
  architecture?: string,
): Promise<Manifest> {
  const text = (await readMember(bundle, "manifest.json")) ?? "";
  const manifest = selectArchitecture(parseManifest(text), architecture ?? (await architectureOf(root)));
  const trusted = await readFileIfExists(join(root, TRUSTED_SIGNERS));
  const signature = await readMember(bundle, "manifest.json.sig");
  if (signature === undefined) {
    if (!trusted) return manifest;
    throw new Error(`the bundle is not signed, but ${TRUSTED_SIGNERS} requires that; use a signed bundle`);
  }
  await writeFile(join(scratch, "signature"), signature);
  await writeFile(join(scratch, "signers"), trusted ?? (await readMember(bundle, "allowed_signers")) ?? "");
  const verify = execa({ cwd: scratch, input: text, reject: false });
  const { failed, code } =
    await verify`ssh-keygen -Y verify -f signers -I cluster-os -n cluster-os-release -s signature`;
  if (code === "ENOENT") throw new Error("cannot check the bundle's signature: install openssh-client");
  if (failed)
    throw new Error(
      `the bundle's signature is wrong, or its key is not in ${TRUSTED_SIGNERS}; ${COPY_AGAIN}, or add the key`,
    );
  return manifest;
}

function selectArchitecture(stored: StoredManifest, architecture: string): Manifest {
  const lists = new Map<string, readonly BundledPackage[]>();
  for (const [name, packages] of Object.entries(stored.architectures ?? {}))
    lists.set(
      name,
      packages.map((one) => ({ ...one, member: `${name}/${one.name}.deb` })),
    );
  if (stored.packages.length > 0) lists.set("amd64", stored.packages);
  return {
    ...stored,
    architecture,
    packages: lists.get(architecture) ?? [],
    architectures: [...lists.keys()],
  };
}

function parseManifest(text: string): StoredManifest {
  let format = FORMAT;
  try {
    const json: unknown = JSON.parse(text);
    ({ format } = z.object({ format: z.int() }).parse(json));
    return StoredManifest.parse(json);
  } catch (cause) {
    const message =
      format > FORMAT
        ? `the bundle has the newer format ${format}; upgrade to an earlier release first`
        : `the file is not a Cluster-OS bundle, or is damaged; ${COPY_AGAIN}`;
    throw new Error(message, { cause });
  }
}

/** Checks a package against the manifest, and copies it into `directory` if that is set. */
export async function readPackage(
  bundle: string,
  { name, size, sha256, member = `${name}.deb` }: BundledPackage,
  directory?: string,
): Promise<void> {
  await using copy = directory === undefined ? undefined : await open(join(directory, `${name}.deb`), "w");
  const tar = execa("tar", extracting(bundle, member), {
    buffer: false,
    reject: false,
    stderr: "ignore",
  });
  const hash = createHash("sha256");
  let bytes = 0;
  for await (const chunk of tar.stdout as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > size) break;
    hash.update(chunk);
    await copy?.appendFile(chunk);
  }
  await tar;
  if (bytes < size) throw new Error(`the bundle is truncated at the package ${name}; ${COPY_AGAIN}`);
  if (hash.digest("hex") !== sha256)
    throw new Error(`the bundle's package ${name} has a wrong checksum; ${COPY_AGAIN}`);
}
