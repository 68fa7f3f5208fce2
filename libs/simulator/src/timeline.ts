import { invariant, type Instant } from "@cluster-os/std";
import { EventQueue } from "./event-queue.ts";

/** This many events at one instant mean that a node is in a busy loop. */
const MAX_EVENTS_AT_ONCE = 1_000_000;

/** Virtual time and its scheduled events. */
export class Timeline {
  readonly #queue = new EventQueue();
  #now: Instant = 0;
  #atOnce = 0;

  get now(): Instant {
    return this.#now;
  }

  /** The time of the next event. */
  get nextAt(): Instant {
    return this.#queue.nextAt;
  }

  at(at: Instant, action: () => void): void {
    this.#queue.put(Math.max(at, this.#now), action);
  }

  after(ms: number, action: () => void): void {
    this.#queue.put(this.#now + ms, action);
  }

  /** Advances to the next event and runs it. Throws if time has stopped advancing. */
  advance(): void {
    const event = this.#queue.take();
    invariant(event, "the event queue is never empty");
    this.#atOnce = event.at > this.#now ? 0 : this.#atOnce + 1;
    if (this.#atOnce > MAX_EVENTS_AT_ONCE) throw new Error("a node is in a busy loop");
    this.#now = event.at;
    event.action();
  }
}
