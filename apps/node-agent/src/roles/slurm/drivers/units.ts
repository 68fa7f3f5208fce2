import { readlinkSync } from "node:fs";
import { Remembered } from "@cluster-os/std";
import { systemClock } from "@cluster-os/std/drivers";
import { execa } from "execa";
import type { JobLimits } from "../limits.ts";
import type { UnitState } from "../unit-state.ts";

const STATES: readonly string[] = [
  "active",
  "activating",
  "deactivating",
  "inactive",
  "failed",
] satisfies UnitState[];

/** Long, because repeating a query that a busy systemd is still answering only adds to its load. */
const QUERY_TIMEOUT_MS = 60_000;

/** systemd's word for the state of each unit; one that it does not know is inactive. */
export async function unitStates<Unit extends string>(
  units: readonly Unit[],
  signal: AbortSignal,
): Promise<Readonly<Record<Unit, UnitState>>> {
  return statesOf(units, await show(units, ["ActiveState"], signal));
}

/** The states of some units, and what one of them is held to: asked for at once, for each question is a process. */
export async function statesAndLimits<Unit extends string>(
  units: readonly Unit[],
  limited: Unit,
  signal: AbortSignal,
): Promise<{ readonly units: Readonly<Record<Unit, UnitState>>; readonly limits: JobLimits }> {
  const shown = await show(units, ["ActiveState", "MemoryMax", "AllowedCPUs"], signal);
  const { MemoryMax = "", AllowedCPUs = "" } = Object.fromEntries(shown.get(limited) ?? []);
  return { units: statesOf(units, shown), limits: { MemoryMax, AllowedCPUs } };
}

type Shown = ReadonlyMap<string, ReadonlyMap<string, string>>;

const answers = new Remembered<Shown>(15_000, systemClock);

async function show(
  units: readonly string[],
  properties: readonly string[],
  signal: AbortSignal,
): Promise<Shown> {
  const args = ["show", `--property=${["Id", ...properties].join()}`, ...units];
  const ask = async (): Promise<Shown> => {
    const { stdout } = await execa("systemctl", args, { cancelSignal: signal, timeout: QUERY_TIMEOUT_MS });
    const blocks = stdout.split("\n\n").map((block) => new Map(block.split("\n").map((line) => split(line))));
    return new Map(blocks.map((block) => [block.get("Id") ?? "", block]));
  };
  const runs = runsOf(units);
  return runs === undefined ? ask() : answers.get([...args, runs].join(" "), ask, isSettled);
}

/** A unit on its way to another state gets there without being told of. */
function isSettled(shown: Shown): boolean {
  return [...shown.values()].every((unit) => !/ing$/.test(unit.get("ActiveState") ?? ""));
}

/**
 * What tells the present run of each unit from any other: systemd links a name to its invocation ID for as long as it runs. Undefined where it
 * does not (the folder is there for journald, and no interface).
 */
function runsOf(units: readonly string[]): string | undefined {
  const runOf = (unit: string): string | undefined => {
    try {
      return readlinkSync(`/run/systemd/units/invocation:${unit}`);
    } catch {
      return undefined;
    }
  };
  return runOf("cluster-os-node-agent.service") && units.map(runOf).join();
}

async function act(args: readonly string[], signal: AbortSignal, timeout: number): Promise<void> {
  try {
    await execa("systemctl", args, { cancelSignal: signal, timeout });
  } finally {
    answers.forget();
  }
}

function statesOf<Unit extends string>(
  units: readonly Unit[],
  shown: Shown,
): Readonly<Record<Unit, UnitState>> {
  const stateOf = (unit: Unit): UnitState => {
    const state = shown.get(unit)?.get("ActiveState") ?? "inactive";
    return (STATES.includes(state) ? state : "activating") as UnitState;
  };
  return Object.fromEntries(units.map((unit) => [unit, stateOf(unit)])) as Record<Unit, UnitState>;
}

/** Process ID of a unit's main process; 0 where none runs. */
export async function mainPid(unit: string, signal: AbortSignal): Promise<number> {
  const args = ["show", "--property=MainPID", "--value", unit];
  const { stdout } = await execa("systemctl", args, { cancelSignal: signal, timeout: QUERY_TIMEOUT_MS });
  return Number(stdout);
}

/** systemd's words for a machine that does not shut down. */
const UP: readonly string[] = ["initializing", "starting", "running", "degraded", "maintenance"];

/** Whether the machine goes on; false too where systemd does not say. */
export async function staysUp(signal: AbortSignal): Promise<boolean> {
  // It ends with 1 for all but "running".
  const options = { cancelSignal: signal, timeout: 2000, reject: false } as const;
  const { stdout } = await execa("systemctl", ["is-system-running"], options);
  return UP.includes(stdout.trim());
}

/** Does not wait until a unit has started: what it waits for may be what is done next. */
export async function actUnit(
  verb: "start" | "restart" | "try-restart" | "reload" | "stop",
  unit: string,
  signal: AbortSignal,
  wait = false,
): Promise<void> {
  await act([verb, ...(wait ? [] : ["--no-block"]), unit], signal, 30_000);
}

/** From now on, whether it runs or not, until the machine starts anew. */
export async function limitUnit(unit: string, limits: JobLimits, signal: AbortSignal): Promise<void> {
  const properties = Object.entries(limits).map(([name, value]) => `${name}=${value}`);
  await act(["set-property", "--runtime", unit, ...properties], signal, 10_000);
}

function split(line: string): readonly [string, string] {
  const at = line.indexOf("=");
  return [line.slice(0, at), line.slice(at + 1)];
}
