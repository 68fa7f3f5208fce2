import { randomInteger, type Instant, type Rng } from "@cluster-os/std";
import type { Timeline } from "./timeline.ts";

/** A node that runs a protocol core. */
export interface Runnable<Input, Effect> {
  readonly number: number;
  readonly isUp: boolean;
  /** The node never restarts. */
  readonly isLost: boolean;
  /** The time of its next wake-up, or Infinity while it is down. */
  readonly wakeAt: Instant;
  start(now: Instant): void;
  crash(): void;
  step(input: Input, now: Instant): readonly Effect[];
}

export interface RunnerHost<Machine, Effect> {
  readonly timeline: Timeline;
  readonly rng: Rng;
  readonly apply: (machine: Machine, effect: Effect) => void;
  readonly started: (machine: Machine) => void;
  readonly crashed: (machine: Machine) => void;
}

/** The kernel buffers this many datagrams for a paused process and drops the rest. */
const BACKLOG = 256;

/**
 * Runs nodes: delivers their inputs on time, executes their effects in order, and injects crashes between
 * effects.
 */
export class Runner<
  Machine extends Runnable<Input, Effect>,
  Input extends { readonly kind: string },
  Effect,
> {
  readonly #host: RunnerHost<Machine, Effect>;
  readonly #wake: Input;
  readonly #wakes = new Map<number, Instant>();
  /** The nodes that will crash between the effects of their next step, with the downtime of each. */
  readonly #crashMidStep = new Map<number, number>();
  /** The queued inputs of frozen nodes. */
  readonly #backlogs = new Map<number, Input[]>();
  steps = 0;

  /** `wake` is the input that signals a timer expiry. */
  constructor(host: RunnerHost<Machine, Effect>, wake: Input) {
    this.#host = host;
    this.#wake = wake;
  }

  start(machine: Machine): void {
    if (machine.isUp || machine.isLost) return;
    this.#host.started(machine);
    machine.start(this.#host.timeline.now);
    this.step(machine, this.#wake);
  }

  /**
   * Crashes a node, either now or between the effects of its next step. It restarts after `ms` unless it has
   * failed permanently.
   */
  crash(machine: Machine, ms: number, isMidStep: boolean): void {
    if (isMidStep && machine.isUp) {
      this.#crashMidStep.set(machine.number, ms);
      return;
    }
    this.#host.timeline.after(ms, () => this.start(machine));
    if (!machine.isUp) return;
    machine.crash();
    this.#crashMidStep.delete(machine.number);
    this.#backlogs.delete(machine.number);
    this.#host.crashed(machine);
  }

  /** Pauses the process for `ms`. It then resumes with its state intact. */
  freeze(machine: Machine, ms: number): void {
    if (!machine.isUp || this.#backlogs.has(machine.number)) return;
    const backlog: Input[] = [];
    this.#backlogs.set(machine.number, backlog);
    this.#host.timeline.after(ms, () => {
      if (this.#backlogs.get(machine.number) !== backlog) return;
      this.#backlogs.delete(machine.number);
      this.#wakes.delete(machine.number);
      // Expired timers run before queued datagrams.
      this.step(machine, this.#wake);
      for (const input of backlog) this.step(machine, input);
    });
  }

  step(machine: Machine, input: Input): void {
    if (!machine.isUp) return;
    const { timeline, rng, apply } = this.#host;
    const backlog = this.#backlogs.get(machine.number);
    if (backlog) {
      if (input.kind !== "wake" && (input.kind !== "datagram" || backlog.length < BACKLOG))
        backlog.push(input);
      return;
    }
    this.steps += 1;
    const effects = machine.step(input, timeline.now);
    const effectLimit = this.#crashMidStep.has(machine.number)
      ? randomInteger(rng, effects.length + 1)
      : Infinity;
    for (let index = 0; index < effects.length; index += 1) {
      const crashMs = this.#crashMidStep.get(machine.number);
      // Crash before a random effect, or because the previous effect triggered a fault.
      if (crashMs !== undefined && (index >= effectLimit || effectLimit === Infinity)) {
        this.#crashMidStep.delete(machine.number);
        return this.crash(machine, crashMs, false);
      }
      apply(machine, effects[index] as Effect);
    }
    this.#scheduleWake(machine);
  }

  #scheduleWake(machine: Machine): void {
    const { timeline } = this.#host;
    const at = Math.max(timeline.now, machine.wakeAt);
    const scheduled = this.#wakes.get(machine.number);
    if (at === Infinity || (scheduled !== undefined && scheduled >= timeline.now && scheduled <= at)) return;
    this.#wakes.set(machine.number, at);
    timeline.at(at, () => {
      if (this.#wakes.get(machine.number) !== at) return;
      this.#wakes.delete(machine.number);
      if (!machine.isUp || this.#backlogs.has(machine.number)) return;
      if (machine.wakeAt <= timeline.now) this.step(machine, this.#wake);
      else this.#scheduleWake(machine);
    });
  }
}
