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

export interface RunnerHost<Node, Effect> {
  readonly timeline: Timeline;
  readonly rng: Rng;
  readonly apply: (node: Node, effect: Effect) => void;
  readonly started: (node: Node) => void;
  readonly crashed: (node: Node) => void;
}

/** The kernel buffers this many datagrams for a paused process and drops the rest. */
const BACKLOG = 256;

/**
 * Runs nodes: delivers their inputs on time, executes their effects in order, and injects crashes between
 * effects.
 */
export class Runner<Node extends Runnable<Input, Effect>, Input extends { readonly kind: string }, Effect> {
  readonly #host: RunnerHost<Node, Effect>;
  readonly #wake: Input;
  readonly #wakes = new Map<number, Instant>();
  /** The nodes that will crash between the effects of their next step, with the downtime of each. */
  readonly #crashMidStep = new Map<number, number>();
  /** The queued inputs of frozen nodes. */
  readonly #backlogs = new Map<number, Input[]>();
  steps = 0;

  /** `wake` is the input that signals a timer expiry. */
  constructor(host: RunnerHost<Node, Effect>, wake: Input) {
    this.#host = host;
    this.#wake = wake;
  }

  start(node: Node): void {
    if (node.isUp || node.isLost) return;
    this.#host.started(node);
    node.start(this.#host.timeline.now);
    this.step(node, this.#wake);
  }

  /**
   * Crashes a node, either now or between the effects of its next step. It restarts after `ms` unless it has
   * failed permanently.
   */
  crash(node: Node, ms: number, isMidStep: boolean): void {
    if (isMidStep && node.isUp) {
      this.#crashMidStep.set(node.number, ms);
      return;
    }
    this.#host.timeline.after(ms, () => this.start(node));
    if (!node.isUp) return;
    node.crash();
    this.#crashMidStep.delete(node.number);
    this.#backlogs.delete(node.number);
    this.#host.crashed(node);
  }

  /** Pauses the process for `ms`. It then resumes with its state intact. */
  freeze(node: Node, ms: number): void {
    if (!node.isUp || this.#backlogs.has(node.number)) return;
    const backlog: Input[] = [];
    this.#backlogs.set(node.number, backlog);
    this.#host.timeline.after(ms, () => {
      if (this.#backlogs.get(node.number) !== backlog) return;
      this.#backlogs.delete(node.number);
      this.#wakes.delete(node.number);
      // Expired timers run before queued datagrams.
      this.step(node, this.#wake);
      for (const input of backlog) this.step(node, input);
    });
  }

  step(node: Node, input: Input): void {
    if (!node.isUp) return;
    const { timeline, rng, apply } = this.#host;
    const backlog = this.#backlogs.get(node.number);
    if (backlog) {
      if (input.kind !== "wake" && (input.kind !== "datagram" || backlog.length < BACKLOG))
        backlog.push(input);
      return;
    }
    this.steps += 1;
    const effects = node.step(input, timeline.now);
    const effectLimit = this.#crashMidStep.has(node.number)
      ? randomInteger(rng, effects.length + 1)
      : Infinity;
    for (let index = 0; index < effects.length; index += 1) {
      const crashMs = this.#crashMidStep.get(node.number);
      // Crash before a random effect, or because the previous effect triggered a fault.
      if (crashMs !== undefined && (index >= effectLimit || effectLimit === Infinity)) {
        this.#crashMidStep.delete(node.number);
        return this.crash(node, crashMs, false);
      }
      apply(node, effects[index] as Effect);
    }
    this.#scheduleWake(node);
  }

  #scheduleWake(node: Node): void {
    const { timeline } = this.#host;
    const at = Math.max(timeline.now, node.wakeAt);
    const scheduled = this.#wakes.get(node.number);
    if (at === Infinity || (scheduled !== undefined && scheduled >= timeline.now && scheduled <= at)) return;
    this.#wakes.set(node.number, at);
    timeline.at(at, () => {
      if (this.#wakes.get(node.number) !== at) return;
      this.#wakes.delete(node.number);
      if (!node.isUp || this.#backlogs.has(node.number)) return;
      if (node.wakeAt <= timeline.now) this.step(node, this.#wake);
      else this.#scheduleWake(node);
    });
  }
}
