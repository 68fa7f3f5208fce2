import { isDeepStrictEqual } from "node:util";
import { distinct, Notifier, type Trigger } from "@cluster-os/reconcile";
import type { Progress } from "./description.ts";

/** The state that this node publishes to the other members. Each field is set by the module that owns it. */
export class SelfDescription {
  readonly #changes = new Notifier();
  #current: Progress;

  readonly changed: Trigger = this.#changes.trigger;
  /** Fires after {@link isReady} has changed. */
  readonly readinessChanged: Trigger = distinct(this.changed, () => this.isReady);

  constructor(initial: Progress) {
    this.#current = initial;
  }

  get current(): Progress {
    return this.#current;
  }

  /** Whether Kubernetes runs on this node, with no join or role change in progress. */
  get isReady(): boolean {
    return this.#current.kubernetes.state === "ready";
  }

  update(change: Partial<Progress>): void {
    const next = { ...this.#current, ...change };
    if (isDeepStrictEqual(next, this.#current)) return;
    this.#current = next;
    this.#changes.notify();
  }
}
