import { mkdir, stat } from "node:fs/promises";
import { join, resolve } from "node:path";
import { execa } from "execa";
import { waitFor } from "@cluster-os/std/drivers";
import { planCgroups } from "../cgroups.ts";
import { LabError } from "../lab-error.ts";
import type { LabNames } from "../names.ts";
import { nspawnCommand, REAL_DIRECTORIES, SHARED_DIRECTORY } from "../nspawn.ts";
import type { MachineState, NspawnSpec, ProcessRef } from "../state.ts";
import { createCgroups, readCgroupInfo } from "./cgroup-files.ts";
import { cloneImages } from "./container-images.ts";
import { NAMESPACES } from "./ip.ts";
import { pathExists } from "./layers.ts";
import { findLeader, isAlive, readIfExists, readProcess } from "./processes.ts";
import type { LabStore, MachinePaths } from "./store.ts";

export interface BootOptions {
  readonly names: LabNames;
  readonly store: LabStore;
  readonly spec: NspawnSpec;
  readonly number: number;
}

/** The time allowed between starting systemd-nspawn and the appearance of the machine's PID 1. */
const LEADER_TIMEOUT_MS = 20_000;

/**
 * Boots a machine whose network exists, and returns when its systemd has started. Resources are recorded before they are created,
 * so that cleanup finds them if this process dies.
 */
export async function bootMachine({ names, store, spec, number }: BootOptions): Promise<MachineState> {
  const paths = store.machine(number);
  await requireLayers(spec);
  await createDirectories(paths, spec.images);
  const info = await readCgroupInfo();
  const plans = planCgroups(
    info.hierarchies,
    names.machine(number),
    spec.cgroupMode,
    info.unifiedControllers,
  );
  const state: MachineState = {
    number,
    cgroups: plans.map((plan) => plan.path),
    joined: plans.filter((plan) => plan.joined).map((plan) => plan.path),
  };
  await store.writeMachine(state);
  await createCgroups(plans);
  const supervisor = await launch(names.machine(number), number, store, paths, spec);
  await store.writeMachine({ ...state, supervisor });
  const leader = await awaitLeader(supervisor, number, paths);
  const booted = { ...state, supervisor, leader };
  await store.writeMachine(booted);
  return booted;
}

/** Checks that the layers still exist. Old layers are pruned unless mounted, and a powered-off machine mounts none. */
async function requireLayers(spec: NspawnSpec): Promise<void> {
  for (const layer of spec.layers) {
    if ((await stat(layer).catch(() => undefined)) !== undefined) continue;
    throw new LabError(`a layer of the machines' root file system is missing: ${layer}`, {
      hint: "recreate the lab: cluster-os down, then cluster-os up",
    });
  }
}

async function createDirectories(paths: MachinePaths, images: string | undefined): Promise<void> {
  for (const path of [paths.upper, paths.work, paths.root]) await mkdir(path, { recursive: true });
  await mkdir(paths.real, { recursive: true, mode: 0o711 });
  const containerd = resolve(paths.real, "containerd");
  // If the images have left the cache, the node imports them when it boots.
  if (images !== undefined && !(await pathExists(containerd)) && (await pathExists(images)))
    await cloneImages(images, containerd);
  for (const { name, mode } of REAL_DIRECTORIES)
    await mkdir(join(paths.real, name), { recursive: true, mode });
}

/** Starts systemd-nspawn in its own session, with a mount namespace that is destroyed when it exits. */
async function launch(
  name: string,
  number: number,
  store: LabStore,
  paths: MachinePaths,
  spec: NspawnSpec,
): Promise<ProcessRef> {
  const { argv, env } = nspawnCommand({
    name,
    root: paths.root,
    binds: [
      ...REAL_DIRECTORIES.map((real) => ({ host: join(paths.real, real.name), machine: real.machine })),
      ...(spec.sharedFolder === undefined ? [] : [{ host: spec.sharedFolder, machine: SHARED_DIRECTORY }]),
    ],
    cgroupMode: spec.cgroupMode,
  });
  const scriptArguments = [
    paths.log,
    spec.layers.join(":"),
    paths.upper,
    paths.work,
    paths.root,
    paths.cgroups,
  ];
  const started = execa(
    "nsenter",
    [
      // Enter the network namespace first: sysfs shows the namespace that it was mounted from. systemd-nspawn's own option enters
      // the namespace after mounting, so the machine would see the host's interfaces.
      `--net=${NAMESPACES}/${name}`,
      "unshare",
      "--mount",
      // The host's later unmounts propagate here, and the machine's mounts do not propagate to the host.
      "--propagation=slave",
      "/bin/sh",
      store.script("launch"),
      ...scriptArguments,
      ...argv,
    ],
    { env, extendEnv: false, cwd: "/", stdio: "ignore", detached: true, cleanup: false, reject: false },
  );
  started.nodeChildProcess.unref();
  if (started.pid === undefined) {
    throw new LabError(`could not start ${name}`, { log: paths.log, cause: (await started).cause });
  }
  const info = await readProcess(started.pid);
  // A machine that cannot boot may have exited already.
  if (info === undefined) throw await earlyExitError(number, paths);
  return { pid: info.pid, startTicks: info.startTicks };
}

async function awaitLeader(supervisor: ProcessRef, number: number, paths: MachinePaths): Promise<ProcessRef> {
  const found = await waitFor(
    async () => (await findLeader(supervisor.pid)) ?? ((await isAlive(supervisor)) ? undefined : "exited"),
    { what: `systemd of m${number}`, timeoutMs: LEADER_TIMEOUT_MS, everyMs: 20 },
  );
  if (found !== "exited") return found;
  throw await earlyExitError(number, paths);
}

async function earlyExitError(number: number, { log }: MachinePaths): Promise<LabError> {
  const lastLine = (await readIfExists(log))?.trim().split("\n").at(-1) ?? "";
  return new LabError(`machine m${number} exited before it booted: ${lastLine}`, { log });
}
