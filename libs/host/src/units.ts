import { readlinkSync } from "node:fs";
import { join } from "node:path";
import { anyOf, Notifier, type Trigger } from "@cluster-os/reconcile";
import { Timeouts, type Clock, type Instant } from "@cluster-os/std";
import { systemClock } from "@cluster-os/std/drivers";
import { directoryChanged } from "./files.ts";
import { runProgram } from "./programs.ts";

const UNIT_STATES = ["active", "activating", "deactivating", "inactive", "failed"] as const;
/** systemd's ActiveState. "reloading" and the other transitions count as "activating", and an unknown unit is "inactive". */
export type UnitState = (typeof UNIT_STATES)[number];
export type UnitVerb = "start" | "stop" | "restart" | "try-restart" | "reload" | "reset-failed";

export interface UnitsOptions {
  /** Runs systemctl and returns its output. */
  readonly systemctl?: (args: readonly string[], signal: AbortSignal | undefined) => Promise<string>;
  /** The directory in which systemd links each running service's name to its invocation ID. */
  readonly invocations?: string;
  readonly clock?: Pick<Clock, "now">;
}

export interface UnitCommandOptions {
  readonly signal?: AbortSignal | undefined;
  /** False returns as soon as systemd has queued the job. Default: true. */
  readonly wait?: boolean;
  /** Stops waiting after this time. The job continues. Default: no limit. */
  readonly timeoutMs?: number | undefined;
}

/** Long, because repeating a query that a busy systemd is still processing only adds to its load. */
const QUERY_TIMEOUT_MS = 60_000;
/** The invocation links are not a documented interface, so a cached state also expires. */
const CACHE_MS = 600_000;
/** The end of a transition changes no link, so subscribers are triggered again, at first soon and then less often. */
const RECHECK_MS = { first: 250, longest: 4000 } as const;

interface Observation {
  readonly state: UnitState;
  readonly invocation: string | undefined;
  readonly at: Instant;
}

/**
 * Queries and controls systemd units. systemd keeps a link for each service from the start of its first process until it is inactive
 * or failed. A settled state is cached while that link is unchanged, so an idle daemon starts no systemctl. Use full unit names.
 */
export class Units {
  /** Scales the timeout and the period of queries. A daemon sets it once it has read its configuration. */
  timeouts = Timeouts.DEFAULT;
  readonly #systemctl: NonNullable<UnitsOptions["systemctl"]>;
  readonly #invocations: string;
  readonly #clock: Pick<Clock, "now">;
  readonly #cache = new Map<string, Observation>();
  readonly #transitions = new Map<string, { readonly since: Instant; timer: NodeJS.Timeout | undefined }>();
  readonly #notifiers = new Map<string, Notifier>();
  /** Counts commands, so that a query that overlaps one is not cached. */
  #commands = 0;

  constructor({ systemctl, invocations = "/run/systemd/units", clock = systemClock }: UnitsOptions = {}) {
    this.#systemctl = systemctl ?? ((args, signal) => runProgram("systemctl", args, { signal }));
    this.#invocations = invocations;
    this.#clock = clock;
  }

  /** Fires when one of the services starts or stops, and again while a query finds it in transition. */
  changed(...units: readonly string[]): Trigger {
    const links = units.map((unit) => `invocation:${unit}`);
    return anyOf(
      directoryChanged(this.#invocations, (name) => links.includes(name)),
      ...units.map((unit) => this.#notifier(unit).trigger),
    );
  }

  /** The ID of the service's current run, or undefined if it does not run. Starts no process. */
  invocation(unit: string): string | undefined {
    try {
      return readlinkSync(join(this.#invocations, `invocation:${unit}`));
    } catch {
      return undefined;
    }
  }

  async states<Unit extends string>(
    units: readonly Unit[],
    signal?: AbortSignal,
  ): Promise<Readonly<Record<Unit, UnitState>>> {
    const states = new Map(units.map((unit) => [unit, this.#cached(unit)]));
    const unknown = units.filter((unit) => states.get(unit) === undefined);
    if (unknown.length > 0) {
      const commands = this.#commands;
      const invocations = unknown.map((unit) => this.invocation(unit));
      const shown = await this.#show(unknown, ["ActiveState", "Job"], signal);
      for (const [index, unit] of unknown.entries()) {
        const { ActiveState: reported = "inactive", Job: job = "" } = shown[index] ?? {};
        const state = UNIT_STATES.find((known) => known === reported) ?? "activating";
        const invocation = invocations[index];
        const isSettled = !state.endsWith("ing") && job === "";
        // Timers, targets and sockets are active without a link, so nothing would invalidate their state.
        const matchesLink = (state === "active") === (invocation !== undefined);
        if (isSettled && matchesLink && commands === this.#commands)
          this.#cache.set(unit, { state, invocation, at: this.#clock.now() });
        this.#trackTransition(unit, isSettled);
        states.set(unit, state);
      }
    }
    return Object.fromEntries(states) as Record<Unit, UnitState>;
  }

  async state(unit: string, signal?: AbortSignal): Promise<UnitState> {
    return (await this.states([unit], signal))[unit] as UnitState;
  }

  /** Reads properties of a unit, such as MainPID. Never cached. */
  async properties<Name extends string>(
    unit: string,
    names: readonly Name[],
    signal?: AbortSignal,
  ): Promise<Readonly<Record<Name, string>>> {
    const [shown] = await this.#show([unit], names, signal);
    return Object.fromEntries(names.map((name) => [name, shown?.[name] ?? ""])) as Record<Name, string>;
  }

  /** Runs `systemctl <verb> <unit>`, and rejects with its message if it fails. */
  async command(
    verb: UnitVerb,
    unit: string,
    { signal, wait = true, timeoutMs }: UnitCommandOptions = {},
  ): Promise<void> {
    const timeout = timeoutMs === undefined ? undefined : AbortSignal.timeout(timeoutMs);
    const limited = signal && timeout ? AbortSignal.any([signal, timeout]) : (signal ?? timeout);
    try {
      await this.#systemctl([verb, ...(wait ? [] : ["--no-block"]), unit], limited);
    } catch (cause) {
      if (!timeout?.aborted) throw cause;
      throw new Error(`${verb} of ${unit} timed out; see journalctl --unit=${unit}`, { cause });
    } finally {
      this.#commands += 1;
      this.#cache.delete(unit);
    }
  }

  /** Starts a unit unless it is active. */
  async ensureStarted(unit: string, options: UnitCommandOptions = {}): Promise<void> {
    if ((await this.state(unit, options.signal)) !== "active") await this.command("start", unit, options);
  }

  /** Stops a unit unless it is inactive or failed. */
  async ensureStopped(unit: string, options: UnitCommandOptions = {}): Promise<void> {
    const state = await this.state(unit, options.signal);
    if (state !== "inactive" && state !== "failed") await this.command("stop", unit, options);
  }

  /** Sets properties of a unit until the next boot, whether it runs or not. */
  async setProperties(
    unit: string,
    properties: Readonly<Record<string, string>>,
    signal?: AbortSignal,
  ): Promise<void> {
    const assignments = Object.entries(properties).map(([name, value]) => `${name}=${value}`);
    await this.#systemctl(["set-property", "--runtime", unit, ...assignments], signal);
  }

  #cached(unit: string): UnitState | undefined {
    const known = this.#cache.get(unit);
    if (known && this.#clock.now() - known.at < CACHE_MS && known.invocation === this.invocation(unit))
      return known.state;
    this.#cache.delete(unit);
    return undefined;
  }

  /** systemctl prints one block per unit, in the order of the arguments. `Id` keeps every block from being empty. */
  async #show(
    units: readonly string[],
    names: readonly string[],
    signal: AbortSignal | undefined,
  ): Promise<readonly Readonly<Record<string, string>>[]> {
    const limited = this.timeouts.signal(QUERY_TIMEOUT_MS, signal);
    const output = await this.#systemctl(
      ["show", `--property=${["Id", ...names].join()}`, ...units],
      limited,
    );
    return output.split("\n\n").map((block) => Object.fromEntries(block.split("\n").map(splitAssignment)));
  }

  #trackTransition(unit: string, isSettled: boolean): void {
    const now = this.#clock.now();
    const transition = this.#transitions.get(unit) ?? { since: now, timer: undefined };
    if (isSettled) {
      // A pending timer stays: another subscriber may have seen the transition, but not its end.
      this.#transitions.delete(unit);
      return;
    }
    const { timeouts } = this;
    const afterMs = Math.min(
      timeouts.ms(RECHECK_MS.longest),
      timeouts.ms(RECHECK_MS.first) + (now - transition.since) / 4,
    );
    transition.timer ??= setTimeout(() => {
      transition.timer = undefined;
      this.#notifier(unit).notify();
    }, afterMs).unref();
    this.#transitions.set(unit, transition);
  }

  #notifier(unit: string): Notifier {
    const notifier = this.#notifiers.get(unit) ?? new Notifier();
    this.#notifiers.set(unit, notifier);
    return notifier;
  }
}

function splitAssignment(line: string): readonly [string, string] {
  const at = line.indexOf("=");
  return [line.slice(0, at), line.slice(at + 1)];
}

/** This host's systemd. A process shares one instance, so that its commands invalidate its cache. */
export const systemUnits: Units = new Units();
