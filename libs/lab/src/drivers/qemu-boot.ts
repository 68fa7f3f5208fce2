import { mkdir, readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { readFileIfExists, waitFor, writeFileAtomic } from "@cluster-os/std/drivers";
import { z } from "zod";
import { LabError } from "../lab-error.ts";
import type { LabNames } from "../names.ts";
import {
  IMAGE_FILES,
  LONG_TIME_SLICES,
  qemuCommand,
  renderMetaData,
  renderUserData,
  type SeedFile,
} from "../qemu.ts";
import type { ProcessRef, QemuSpec } from "../state.ts";
import { startDaemon } from "./daemon.ts";
import { touch } from "./image.ts";
import { createTap, NAMESPACES } from "./ip.ts";
import { pathExists } from "./layers.ts";
import { isAlive, readProcess } from "./processes.ts";
import type { LabStore, MachinePaths } from "./store.ts";
import { runTool, toolCommand, type Tools } from "./tools.ts";

export interface EmulateOptions {
  readonly names: LabNames;
  readonly store: LabStore;
  readonly spec: QemuSpec;
  readonly number: number;
}

/** The time allowed for QEMU to open all its devices and start running. */
const START_TIMEOUT_MS = 30_000;

/** Powers on a VM whose network exists. Cleanup finds its resources through the record, or else through its network namespace. */
export async function emulateMachine({ names, store, spec, number }: EmulateOptions): Promise<void> {
  const paths = store.machine(number);
  const name = names.machine(number);
  const tools = { tree: spec.tools, script: store.script("tools") };
  await requireImage(spec);
  await mkdir(paths.directory, { recursive: true });
  await createDisk(tools, spec, paths);
  await createSeed(tools, store, paths, name);
  await createTap(name);
  const state = { number, cgroups: [], joined: [] };
  await store.writeMachine(state);
  const leader = await launch(name, tools, paths, spec, number);
  await store.writeMachine({ ...state, leader });
  await awaitStart(leader, paths, number);
}

/** Reads the files that cloud-init will write at the first boot. */
export async function readSeedFiles(paths: MachinePaths): Promise<readonly SeedFile[]> {
  const text = await readFileIfExists(join(paths.directory, "seed.json"));
  return text === undefined ? [] : SeedFiles.parse(JSON.parse(text.toString("utf8")));
}

export async function addSeedFile(paths: MachinePaths, file: SeedFile): Promise<void> {
  const others = (await readSeedFiles(paths)).filter(({ path }) => path !== file.path);
  // The files contain the join key.
  await writeFileAtomic(join(paths.directory, "seed.json"), JSON.stringify([...others, file]), {
    mode: 0o600,
  });
}

const SeedFiles = z.array(z.object({ path: z.string(), content: z.string(), mode: z.int() }));

async function requireImage({ image, tools }: QemuSpec): Promise<void> {
  for (const path of [join(image, IMAGE_FILES.disk), join(tools, "usr/bin")]) {
    if (await pathExists(path)) continue;
    throw new LabError(`the lab's disk image or tools directory is missing: ${path}`, {
      hint: "recreate the lab: cluster-os down, then cluster-os up",
    });
  }
  await touch(image);
}

async function createDisk(tools: Tools, spec: QemuSpec, { image }: MachinePaths): Promise<void> {
  if (await pathExists(image)) return;
  const backingFile = join(spec.image, IMAGE_FILES.disk);
  // Create it under a temporary name, so that a partial disk is never used.
  await rm(`${image}.new`, { force: true });
  const options = ["-q", "-f", "qcow2", "-b", backingFile, "-F", "raw"];
  await runTool(tools, ["qemu-img", "create", ...options, `${image}.new`]);
  await rename(`${image}.new`, image);
}

/** Creates the seed: a small FAT disk with the label that cloud-init searches for. */
async function createSeed(tools: Tools, store: LabStore, paths: MachinePaths, name: string): Promise<void> {
  if (await pathExists(paths.seed)) return;
  const publicKey = (await readFile(`${store.sshKey}.pub`, "utf8")).trim();
  const draft = `${paths.seed}.new`;
  // Create the empty file with its final mode first, because the content is secret.
  await writeFileAtomic(draft, Buffer.alloc(2 ** 20), { mode: 0o600 });
  await runTool(tools, ["mkfs.vfat", "-n", "CIDATA", draft]);
  const files = {
    "user-data": renderUserData(publicKey, await readSeedFiles(paths)),
    "meta-data": renderMetaData(name),
  };
  for (const [file, content] of Object.entries(files)) {
    await runTool(tools, ["mcopy", "-i", draft, "-", `::${file}`], content);
  }
  await rename(draft, paths.seed);
}

async function launch(
  name: string,
  tools: Tools,
  paths: MachinePaths,
  spec: QemuSpec,
  number: number,
): Promise<ProcessRef> {
  // Keep the previous boot's console log for debugging.
  if (await pathExists(paths.log)) await rename(paths.log, `${paths.log}.1`);
  for (const path of [paths.pidFile, paths.monitor, paths.control]) await rm(path, { force: true });
  const argv = qemuCommand({
    number,
    name,
    spec,
    disk: paths.image,
    seed: paths.seed,
    console: paths.log,
    monitor: paths.monitor,
    pidFile: paths.pidFile,
  });
  const command = toolCommand(tools, spec.accelerator === "kvm" ? argv : [...LONG_TIME_SLICES, ...argv]);
  const started = await startDaemon(["nsenter", `--net=${NAMESPACES}/${name}`, ...command], {
    log: join(paths.directory, "qemu.log"),
  });
  // Each wrapper execs the next command, so this is also QEMU's PID.
  const info = started.pid === undefined ? undefined : await readProcess(started.pid);
  if (info === undefined) throw await startError(paths, number);
  return { pid: info.pid, startTicks: info.startTicks };
}

async function awaitStart(leader: ProcessRef, paths: MachinePaths, number: number): Promise<void> {
  const state = await waitFor(
    async () => ((await pathExists(paths.pidFile)) && "runs") || (!(await isAlive(leader)) && "exited"),
    { what: `QEMU of m${number}`, timeoutMs: START_TIMEOUT_MS, everyMs: 50 },
  );
  if (state === "exited") throw await startError(paths, number);
}

async function startError(paths: MachinePaths, number: number): Promise<LabError> {
  const log = join(paths.directory, "qemu.log");
  const lastLine = (await readFileIfExists(log))?.toString("utf8").trim().split("\n").at(-1);
  return new LabError(`QEMU of m${number} did not start: ${lastLine ?? "no output"}`, { log });
}
