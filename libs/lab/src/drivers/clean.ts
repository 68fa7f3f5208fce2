import { join } from "node:path";
import { waitFor } from "@cluster-os/std/drivers";
import { planCleanup, type CleanupAction, type Leftovers } from "../cleanup.ts";
import { LabError } from "../lab-error.ts";
import type { LabNames } from "../names.ts";
import { exists, findCgroups, membersOf, readCgroupInfo, removeCgroup } from "./cgroup-files.ts";
import { thaw } from "./freezer.ts";
import { abortFuseMountsOf } from "./fuse.ts";
import { detachHostBridge } from "./host-bridge.ts";
import { listNamespaces, NAMESPACES, removeVeth, removeNamespace } from "./ip.ts";
import { lockNetwork } from "./lock.ts";
import {
  findLaunches,
  isAlive,
  isRunning,
  membersOfNamespaces,
  readProcess,
  signalProcess,
} from "./processes.ts";
import { removeDirectory, type LabStore } from "./store.ts";

export interface CleanOptions {
  readonly names: LabNames;
  readonly store: LabStore;
}

/** Kills a machine's remaining processes, and removes its cgroups and network. Its disk is kept. */
export async function cleanMachine({ names, store }: CleanOptions, number: number): Promise<void> {
  // Another machine's start may be connecting this one's namespace.
  const locked = async (change: () => Promise<void>): Promise<void> => {
    await using _lock = await lockNetwork(names.fabric);
    await change();
  };
  await locked(() => removeVeth(names.fabric, number));
  await cleanUntilEmpty(
    () => observeMachine(names, store, number),
    (action) => (action.kind === "remove-namespace" ? locked(() => perform(action)) : perform(action)),
  );
}

/** Kills and removes all of a lab's resources, recorded or not, including its directory. Returns whether there were any. */
export async function cleanLab({ names, store }: CleanOptions): Promise<boolean> {
  await detachHostBridge(names);
  return cleanUntilEmpty(() => observeLab(names, store));
}

/** Kills every process in a network namespace. The namespace stays. */
export async function emptyNamespace(namespace: string): Promise<void> {
  await killAll(await running(await membersOfNamespaces(paths([namespace]))));
}

/** Enough passes to catch processes that start between two observations. A machine starts only once. */
const MAX_PASSES = 10;

async function cleanUntilEmpty(
  observe: () => Promise<Leftovers>,
  act: typeof perform = perform,
): Promise<boolean> {
  for (let pass = 0; pass < MAX_PASSES; pass += 1) {
    const actions = planCleanup(await observe());
    if (actions.length === 0) return pass > 0;
    for (const action of actions) await act(action);
  }
  throw new LabError("new processes keep appearing while the lab is cleaned up", {
    hint: "stop whatever starts them, and run down again",
  });
}

async function observeMachine(names: LabNames, store: LabStore, number: number): Promise<Leftovers> {
  const state = await store.readMachine(number);
  const recorded = [state?.supervisor, state?.leader].filter((ref) => ref !== undefined);
  const alive = await Promise.all(recorded.map(async (ref) => ((await isAlive(ref)) ? [ref.pid] : [])));
  const cgroups = await existing(state?.cgroups ?? []);
  const namespace = names.machine(number);
  const namespaces = (await listNamespaces()).filter((name) => name === namespace);
  return {
    processes: [
      ...alive.flat(),
      ...(await findLaunches(store.machine(number).directory)),
      ...(await running(await membersOf(cgroups))),
      ...(await running(await membersOfNamespaces(paths(namespaces)))),
    ],
    cgroups,
    namespaces,
    directories: [],
  };
}

async function observeLab(names: LabNames, store: LabStore): Promise<Leftovers> {
  const numbers = await store.machineNumbers();
  const machines = await Promise.all(numbers.map((number) => observeMachine(names, store, number)));
  // Also search by name, in case the records are missing.
  const strayCgroups = await findCgroups(
    await readCgroupInfo(),
    (name) => names.numberOf(name) !== undefined,
  );
  const namespaces = (await listNamespaces()).filter(
    (name) => [names.fabric, names.router, names.laptop].includes(name) || names.numberOf(name) !== undefined,
  );
  return {
    processes: [
      ...machines.flatMap((machine) => machine.processes),
      ...(await findLaunches(store.directory)),
      ...(await running(await membersOf(strayCgroups))),
      // QEMU and the SSH clients, which may be unrecorded too.
      ...(await running(await membersOfNamespaces(paths(namespaces)))),
    ],
    cgroups: [...machines.flatMap((machine) => machine.cgroups), ...strayCgroups],
    namespaces,
    directories: (await store.exists()) ? [store.directory] : [],
  };
}

function paths(namespaces: readonly string[]): string[] {
  return namespaces.map((name) => join(NAMESPACES, name));
}

async function existing(cgroups: readonly string[]): Promise<string[]> {
  const isPresent = await Promise.all(cgroups.map(exists));
  return cgroups.filter((_, index) => isPresent[index]);
}

async function running(pids: readonly number[]): Promise<number[]> {
  const alive = await Promise.all(pids.map(isRunning));
  return pids.filter((_, index) => alive[index]);
}

async function perform(action: CleanupAction): Promise<void> {
  switch (action.kind) {
    case "kill":
      return killAll(action.pids);
    case "remove-cgroup":
      return removeCgroup(action.path);
    case "remove-namespace":
      return removeNamespace(action.namespace);
    case "remove-directory":
      return removeDirectory(action.path);
    default:
      action satisfies never;
  }
}

const EXIT_TIMEOUT_MS = 15_000;
/** A killed process that is still there after this long may be frozen, or waiting for a FUSE server. */
const STUCK_MS = 1_000;

/** Kills processes and waits until they have exited. Compares start times, because the PIDs may be reused meanwhile. */
async function killAll(pids: readonly number[]): Promise<void> {
  const victims = (await Promise.all(pids.map(readProcess))).filter((info) => info !== undefined);
  const remaining = async () => {
    const alive = await Promise.all(victims.map(isAlive));
    return victims.filter((_, index) => alive[index]);
  };
  for (const { pid } of victims) signalProcess(pid, "SIGKILL");
  const started = performance.now();
  const haveExited = async (): Promise<boolean> => {
    const left = (await remaining()).map(({ pid }) => pid);
    if (performance.now() - started > STUCK_MS) await Promise.all([thaw(left), abortFuseMountsOf(left)]);
    return left.length === 0;
  };
  try {
    await waitFor(haveExited, { what: "the processes to exit", timeoutMs: EXIT_TIMEOUT_MS, everyMs: 20 });
  } catch (cause) {
    const names = (await remaining()).map(({ name, pid }) => `${name} (${pid})`);
    throw new LabError(`cannot kill ${names.join(", ")}`, {
      cause,
      hint: "look for a hanging disk or a debugger, and run down again",
    });
  }
}
