import { isDeepStrictEqual } from "node:util";

/**
 * A source of change events. It calls `fire` after each change, until the result is disposed of. An event carries no data:
 * the subscriber reads the whole state again, so a spurious event is harmless.
 */
export type Trigger = (fire: () => void) => Disposable;

/** The trigger for state that this process changes. The owner of the state calls {@link notify} and publishes {@link trigger}. */
export class Notifier {
  readonly #subscribers = new Set<{ readonly fire: () => void }>();

  readonly trigger: Trigger = (fire) => {
    const subscriber = { fire };
    this.#subscribers.add(subscriber);
    return { [Symbol.dispose]: () => void this.#subscribers.delete(subscriber) };
  };

  readonly notify = (): void => {
    for (const { fire } of [...this.#subscribers]) fire();
  };

  get hasSubscribers(): boolean {
    return this.#subscribers.size > 0;
  }
}

/**
 * Passes on only those events of `source` after which `select` returns a different value. It shields an expensive loop from
 * a busy source. `select` must be cheap, must not throw, and must not return an object that is later modified.
 */
export function distinct(source: Trigger, select: () => unknown): Trigger {
  return (fire) => {
    let previous = select();
    return source(() => {
      const current = select();
      if (isDeepStrictEqual(current, previous)) return;
      previous = current;
      fire();
    });
  };
}

/** Fires when any of `sources` does. */
export function anyOf(...sources: readonly Trigger[]): Trigger {
  return (fire) => {
    const subscriptions = new DisposableStack();
    for (const source of sources) subscriptions.use(source(fire));
    return subscriptions;
  };
}
