import { cp, mkdir, mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { execa } from "execa";

export const NODE_CONTEXT = join(import.meta.dirname, "../../infra/containers/node");
const TEST_TOOLS = join(import.meta.dirname, "../../infra/lab/test-tools");

/** Returns the Debian packages that the lab's tree has only for tests. */
export async function testTools(): Promise<readonly string[]> {
  const lines = (await readFile(TEST_TOOLS, "utf8")).split("\n");
  return lines.filter((line) => line !== "" && !line.startsWith("#"));
}

export interface NodeImageOptions {
  /** The Debian tree of the lab's machines. */
  readonly tree: string;
  /** The packages of Cluster-OS to install. */
  readonly packages: readonly string[];
  readonly reference: string;
  /** The tarball, for `docker load` and `podman load`. */
  readonly file: string;
}

/**
 * Builds the image of a whole node from its Containerfile with buildah, in temporary storage and without a daemon or a registry.
 * Needs root, because it installs packages.
 */
export async function buildNodeImage({ tree, packages, reference, file }: NodeImageOptions): Promise<void> {
  const work = await mkdtemp(join(tmpdir(), "cluster-os-node-"));
  try {
    const context = join(work, "context");
    await mkdir(join(context, "packages"), { recursive: true });
    await execa`tar --create --numeric-owner --xattrs --file ${join(context, "tree.tar")} --directory ${tree} .`;
    await cp(join(NODE_CONTEXT, "root"), join(context, "root"), { recursive: true });
    for (const path of packages) await cp(path, join(context, "packages", basename(path)));
    await buildah(work, context, reference, file);
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

async function buildah(work: string, context: string, reference: string, file: string): Promise<void> {
  // Use one layer, so that files that are copied in and removed again take no space.
  const store = ["--root", join(work, "store"), "--runroot", join(work, "run"), "--storage-driver", "vfs"];
  // No --timestamp: Python would ignore all bytecode, which records the time of its source.
  const how = ["--format", "docker", "--isolation", "chroot", "--layers=false"];
  const variables = ["--build-arg", `TEST_TOOLS=${(await testTools()).join(" ")}`];
  const what = ["--tag", reference, "--file", join(NODE_CONTEXT, "Containerfile"), context];
  await execa("nice", [
    "buildah",
    ...store,
    "build",
    "--quiet",
    "--pull=never",
    ...how,
    ...variables,
    ...what,
  ]);
  await execa("nice", [
    "buildah",
    ...store,
    "push",
    "--quiet",
    reference,
    `docker-archive:${file}:${reference}`,
  ]);
}

/** The relevant part of what `docker inspect` would show for an image in a tarball. */
export interface NodeImageConfig {
  readonly Entrypoint: readonly string[];
  readonly Env: readonly string[];
  readonly StopSignal: string;
  readonly Volumes: Readonly<Record<string, object>>;
}

/** One file of an image. */
export interface ListedFile {
  /** As `ls` writes it, for example "-rw-------". */
  readonly mode: string;
  /** "UID/GID" */
  readonly owner: string;
  readonly bytes: number;
  /** Without the leading slash. */
  readonly path: string;
}

/** Reads a tarball from {@link buildNodeImage}. */
export async function readNodeImage(
  file: string,
  directory: string,
): Promise<{
  readonly config: NodeImageConfig;
  readonly files: readonly ListedFile[];
  readonly layer: string;
}> {
  await execa("tar", ["-xf", file, "-C", directory]);
  const [manifest] = JSON.parse(await readFile(join(directory, "manifest.json"), "utf8")) as {
    readonly Config: string;
    readonly Layers: readonly string[];
  }[];
  if (manifest?.Layers.length !== 1)
    throw new Error(`${file} does not contain exactly one single-layer image`);
  const { config } = JSON.parse(await readFile(join(directory, manifest.Config), "utf8")) as {
    readonly config: NodeImageConfig;
  };
  const layer = join(directory, manifest.Layers[0] as string);
  const { stdout } = await execa("tar", ["-tvf", layer, "--numeric-owner"], { maxBuffer: 64 * 2 ** 20 });
  const files = stdout.split("\n").map((line): ListedFile => {
    const [mode = "", owner = "", bytes = "0", , , ...rest] = line.split(/\s+/);
    const [path = ""] = rest.join(" ").split(" -> ");
    return { mode, owner, bytes: Number(bytes), path: path.replace(/^\.?\//, "").replace(/\/$/, "") };
  });
  return { config, files, layer };
}
