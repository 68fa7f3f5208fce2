import { chmod, copyFile, mkdir, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { execa } from "execa";
import { TARGET } from "../architecture/index.ts";
import { REPOSITORY } from "./args.ts";
import { C_FLAGS } from "./compile.ts";

const SOURCES = join(REPOSITORY, "infra/deb/cluster-os-slurm");
const PROGRAM = join(SOURCES, "network-defaults");
const MESH_INTERFACE = "cos0";

/** Stages SLURM's job plugins below `root`, and the settings that point communication libraries at the mesh. */
export async function stageNetworkDefaults(root: string): Promise<void> {
  const install = async (path: string, mode: number, create: (file: string) => Promise<unknown>) => {
    const file = join(root, path);
    await mkdir(dirname(file), { recursive: true });
    await create(file);
    await chmod(file, mode);
  };
  const copyOf = (name: string) => (file: string) => copyFile(join(SOURCES, name), file);
  await install("usr/lib/cluster-os/libexec/network-defaults", 0o755, copyOf("network-defaults"));
  await install("usr/lib/cluster-os/plugstack-network.conf", 0o644, copyOf("plugstack.conf"));
  await install("usr/lib/cluster-os/spank/task-environment.so", 0o644, compiled("task-environment.c"));
  await install("usr/lib/cluster-os/spank/job-setup.so", 0o644, compiled("job-setup.c", "private-tmp.c"));
  await install("usr/lib/cluster-os/plugstack-jobs.conf", 0o644, copyOf("plugstack-jobs.conf"));
  await install("usr/lib/cluster-os/spank/flush.so", 0o644, compiled("flush.c", "job-control.c"));
  await install("usr/lib/cluster-os/plugstack-flush.conf", 0o644, copyOf("plugstack-flush.conf"));
  await install("usr/lib/cluster-os/libexec/wait-for-homes", 0o755, copyOf("wait-for-homes"));
  await install("etc/profile.d/cluster-os-network.sh", 0o644, copyOf("profile.sh"));
  await install("etc/ssh/sshd_config.d/90-cluster-os-network.conf", 0o644, async (file) =>
    writeFile(file, await sshdConfig()),
  );
}

function compiled(...sources: readonly string[]): (file: string) => Promise<unknown> {
  // SLURM unloads its plugins while the thread of flush.so still runs.
  const flags = [...C_FLAGS, "-shared", "-fPIC", "-Wl,-z,nodelete"];
  return (file) => execa(TARGET.cc, [...flags, "-o", file, ...sources], { cwd: SOURCES });
}

/** A command that is run through SSH reads no profile, so sshd sets the defaults. A login shell then refines them. */
async function sshdConfig(): Promise<string> {
  const { stdout: names } = await execa("sh", [PROGRAM, "--list"], { lines: true });
  const defaults = names.map((name) => `${name}=${MESH_INTERFACE}`);
  return [
    "# Points MPI and other communication libraries at the Cluster-OS mesh. sshd uses only the first SetEnv line it reads.",
    `SetEnv ${defaults.join(" ")} CLUSTER_OS_NETWORK_DEFAULTS=${defaults.join(";")};`,
    "",
  ].join("\n");
}

if (import.meta.main) {
  const [root] = process.argv.slice(2);
  if (root === undefined) throw new Error("usage: node tools/deb/network-defaults.ts DIRECTORY");
  await stageNetworkDefaults(resolve(root));
}
