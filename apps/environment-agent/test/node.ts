/** A node for the suites. They use the real paths, so they run only inside on-debian.sh. */
import { mkdir, mkdtemp, readFile, stat, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import {
  environmentPrefix,
  ENVIRONMENTS_DESIRED_PATH,
  ENVIRONMENTS_REPORT_PATH,
  ENVIRONMENTS_RUN_DIRECTORY,
  ENVIRONMENTS_STATE_DIRECTORY,
  EnvironmentsNodeStatus,
  environmentStorePath,
  STORAGE_MOUNT_POINT,
  type EnvironmentManifest,
  type EnvironmentsDesired,
} from "@cluster-os/api";
import { silentLogger } from "@cluster-os/std";
import { listDirectory } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { digestOf, writeJson } from "../src/drivers/files.ts";
import { mount, unmount } from "../src/drivers/mounts.ts";
import { sync } from "../src/local/sync.ts";
import { runStoreWork } from "../src/store/work.ts";

if (process.execPath !== "/node") throw new Error("run this suite through on-debian.test.ts");

export const OLD = "f0000000000000a1";
export const NEW = "00000000000000b2";

export async function emptyDisk(path: string, size = "1g"): Promise<void> {
  await unmount(path).catch(() => undefined);
  await mount(["--types", "tmpfs", "--options", `size=${size},mode=0755`], "disk", path);
}

export async function reboot(): Promise<void> {
  await emptyDisk(ENVIRONMENTS_RUN_DIRECTORY);
  for (const id of await listDirectory(environmentPrefix(""))) await unmount(environmentPrefix(id));
}

export async function newNode(): Promise<void> {
  await reboot();
  for (const path of [ENVIRONMENTS_STATE_DIRECTORY, STORAGE_MOUNT_POINT]) await emptyDisk(path);
}

/** Debian's Python, laid out like conda's without pip. */
const ADD_PYTHON = `mkdir -p lib/python3.13
cp /usr/bin/python3.13 bin && ln -s python3.13 bin/python
ln -s /usr/lib/python3.13/* lib/python3.13 && rm lib/python3.13/{EXTERNALLY-MANAGED,ensurepip}
install -D --target-directory=lib/python3.13/ensurepip/_bundled /usr/share/python-wheels/pip-*.whl`;

/** Writes a version whose program `which-version` prints its ID. */
export async function makeVersion(
  id: string,
  {
    variables = {},
    directory = environmentStorePath(id),
    content = "",
    hasPython = false,
    platform = "linux-64",
  } = {},
): Promise<EnvironmentManifest> {
  const tree = join(await mkdtemp("/tmp/image-"), "tree");
  const files = {
    "bin/which-version": `#!/bin/sh\necho ${id}\n`,
    "conda-meta/tool-1.0-0.json": content,
    "etc/conda/activate.d/tool.sh": 'export TOOL_HOME="$CONDA_PREFIX/share"\n',
  };
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(join(tree, path)), { recursive: true });
    await writeFile(join(tree, path), text, { mode: 0o755 });
  }
  if (hasPython) await execa("bash", ["-ec", ADD_PYTHON], { cwd: tree });
  await mkdir(directory, { recursive: true });
  const image = join(directory, "image.sqfs");
  await execa("mksquashfs", [
    tree,
    image,
    "-noappend",
    "-comp",
    "zstd",
    "-Xcompression-level",
    "1",
    "-mem",
    "64M",
  ]);
  const manifest: EnvironmentManifest = {
    version: 1,
    id,
    digest: (await digestOf(image)) ?? "",
    sizeBytes: (await stat(image)).size,
    prefix: environmentPrefix(id),
    platform,
    downloadBytes: 1,
    kernel: true,
    variables,
    packages: Object.entries({ tool: "1.0", ...(hasPython && { python: "3.13.5" }) }).map(
      ([name, version]) => ({ name, version, source: "conda", requested: true }),
    ),
  };
  await writeJson(join(directory, "manifest.json"), manifest);
  for (const name of ["lock.json", "lock.txt"]) await writeFile(join(directory, name), `lock of ${id}`);
  return manifest;
}

/** The environment `science` with these versions. The first is the default. */
export function desire(
  images: EnvironmentManifest[],
  more: Partial<EnvironmentsDesired> = {},
): Promise<void> {
  const versions = images.map(({ id }) => id);
  const environments = versions
    .slice(0, 1)
    .map((id) => ({ name: "science", default: id, versions, kernel: true }));
  return writeJson(ENVIRONMENTS_DESIRED_PATH, {
    version: 1,
    environments,
    images,
    builds: [],
    remove: [],
    ...more,
  });
}

/** Runs `sync`, then `store` if it requests that, and `sync` again, as systemd does. */
export async function settle(): Promise<EnvironmentsNodeStatus> {
  await sync({ start: () => runStoreWork(silentLogger) }, silentLogger);
  return syncOnly();
}

export async function syncOnly(): Promise<EnvironmentsNodeStatus> {
  await sync({ start: async () => {} }, silentLogger);
  return EnvironmentsNodeStatus.parse(JSON.parse(await readFile(ENVIRONMENTS_REPORT_PATH, "utf8")));
}

/** The output of a command that a user runs with a bare environment, and its exit code unless that is 0. */
export async function asUser(...command: string[]): Promise<string> {
  const env = { PATH: "/usr/bin:/bin", HOME: "/home/ada" };
  const { all, exitCode } = await execa(
    "setpriv",
    ["--reuid=ada", "--regid=ada", "--clear-groups", ...command],
    { env, extendEnv: false, cwd: env.HOME, stdin: "ignore", all: true, reject: false },
  );
  return exitCode === 0 ? all : `${all}\nexit ${exitCode}`;
}

/** Runs the agent's code as on an ARM64 node. The test images contain only scripts. */
export async function asArm64<T>(work: () => Promise<T>): Promise<T> {
  const { arch } = process;
  Object.defineProperty(process, "arch", { value: "arm64" });
  try {
    return await work();
  } finally {
    Object.defineProperty(process, "arch", { value: arch });
  }
}
