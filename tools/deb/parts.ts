import { basename, join } from "node:path";
import { execa } from "execa";
import { goEnvironment, TARGET } from "../architecture/index.ts";
import { REGISTRY } from "../images/images.ts";
import { buildOperatorsImage } from "../images/operators.ts";
import { cacheOf, REPOSITORY } from "./args.ts";
import { cachedBuild, keyOf, keyOfFiles } from "./cache.ts";
import { nodeRuntime, nodeRuntimeKey } from "./node-runtime.ts";

/** Package contents that are slow to build and rarely change. Each is cached by a hash of its inputs. */
export { fencer } from "../fencer/build.ts";
export { nodeRuntime, nodeRuntimeKey };
export { nodeWireguard } from "../node-wireguard/build.ts";

/** wireguard-go, for kernels without WireGuard: Debian 12's build is five times slower than this one. */
export async function wireguardGo(): Promise<string> {
  const sources = join(REPOSITORY, "tools/wireguard-go");
  const directory = await cachedBuild(cacheOf("wireguard"), await keyOfFiles(sources), async (draft) => {
    await goBuild("wireguard-go", join(draft, "wireguard-go"));
  });
  return join(directory, "wireguard-go");
}

export async function coredns(): Promise<string> {
  const directory = await cachedBuild(cacheOf("coredns"), await corednsKey(), async (draft) => {
    await goBuild("coredns", join(draft, "coredns"));
  });
  return join(directory, "coredns");
}

function corednsKey(): Promise<string> {
  return keyOfFiles(join(REPOSITORY, "tools/coredns"));
}

/** Returns the directory with NVIDIA's container toolkit and device plugin, which Debian does not package. */
export async function nvidiaToolkit(): Promise<string> {
  const sources = ["build.sh", "go.mod", "go.sum"].map((name) =>
    join(REPOSITORY, "tools/nvidia-toolkit", name),
  );
  return cachedBuild(cacheOf("nvidia-toolkit"), await keyOfFiles(...sources), async (draft) => {
    await goBuild("nvidia-toolkit", draft);
  });
}

/** Debian 13's serf, for benchmarks against our own membership protocol. */
export async function serf(): Promise<string> {
  const builder = join(REPOSITORY, "tools/root-tree/packages.sh");
  const directory = await cachedBuild(cacheOf("serf"), await keyOfFiles(builder), async (draft) => {
    await execa(builder, [TARGET.debian, "trixie", "serf", join(draft, "tree")], { stderr: "inherit" });
  });
  return join(directory, "tree/usr/bin/serf");
}

/** A Kubernetes minor version such as "v1.35", or undefined for the default. */
export type Minor = string | undefined;

/** Returns the path of the all-in-one Kubernetes binary, which contains the hash of its sources. */
export function hyperkubePath(minor: Minor): Promise<string> {
  return script("tools/kube/build.sh", ...minorArgs(minor), "--path");
}

export function hyperkube(minor: Minor): Promise<string> {
  return script("tools/kube/build.sh", ...minorArgs(minor));
}

function minorArgs(minor: Minor): readonly string[] {
  return minor === undefined ? [] : ["--minor", minor];
}

/** Returns the path of the Debian tree that images take iptables from. It contains the hash of the package list. */
export function debianTreePath(): Promise<string> {
  return script("tools/root-tree/build.sh", "--packages-path");
}

/** The Debian tree of the lab's nodes. */
export function layeredDebianTree(): Promise<string> {
  return script("tools/root-tree/build.sh");
}

/** Builds the tree at {@link debianTreePath}. */
export function debianTree(): Promise<string> {
  return script("tools/root-tree/build.sh", "--packages");
}

/** Builds the container images, and returns the directory of their tarballs. */
export async function images(minor: Minor): Promise<string> {
  return join(
    await cachedBuild(cacheOf("images"), await imagesKey(minor), async (draft) => {
      const inputs = [
        "--hyperkube",
        await hyperkube(minor),
        "--root",
        await debianTree(),
        "--coredns",
        await coredns(),
      ];
      await execa(process.execPath, [
        join(REPOSITORY, "tools/images/build.ts"),
        ...inputs,
        "--out",
        join(draft, "images"),
      ]);
    }),
    "images",
  );
}

/** The tag contains a hash of the image's inputs, so a node never runs stale code under a reused tag. */
export async function operatorsReference(bundle: string, version: string): Promise<string> {
  return `${REGISTRY}/cluster-os/operators:${version}-${(await operatorsImageKey(bundle)).slice(0, 12)}`;
}

export async function operatorsImage(
  bundle: string,
  version: string,
): Promise<{ readonly file: string; readonly reference: string }> {
  const key = await operatorsImageKey(bundle);
  const reference = await operatorsReference(bundle, version);
  const name = "operators.tar";
  const directory = await cachedBuild(cacheOf("operators-image"), keyOf(key, reference), async (draft) => {
    const file = join(draft, name);
    await buildOperatorsImage({
      bundle,
      node: await nodeRuntime(),
      tree: await debianTree(),
      reference,
      file,
    });
  });
  return { file: join(directory, name), reference };
}

export async function operatorsImageKey(bundle: string): Promise<string> {
  const files = await keyOfFiles(bundle, join(REPOSITORY, "infra/containers/operators"));
  return keyOf(await imageToolsKey(), await nodeRuntimeKey(), files);
}

/**
 * Hashes the inputs that all container images share. One manifest runs on the nodes of every architecture, so whatever goes into
 * a tag must be the same for all of them: hash sources and pinned versions, never a built file or its path.
 */
export async function imageToolsKey(): Promise<string> {
  const sources = ["tools/images", "tools/architecture/table"].map((path) => join(REPOSITORY, path));
  return keyOf(basename(await debianTreePath()), await keyOfFiles(...sources));
}

export async function imagesKey(minor: Minor): Promise<string> {
  return keyOf(await hyperkubePath(minor), await imageToolsKey(), await corednsKey());
}

/** Runs tools/NAME/build.sh for the target architecture. */
export async function goBuild(name: string, out: string): Promise<void> {
  await execa(join(REPOSITORY, "tools", name, "build.sh"), [out], { env: goEnvironment(TARGET) });
}

async function script(path: string, ...args: readonly string[]): Promise<string> {
  const { stdout } = await execa(join(REPOSITORY, path), args, { stderr: "inherit" });
  return stdout.trim();
}
