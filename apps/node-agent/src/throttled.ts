import type { Trigger } from "@cluster-os/reconcile";

/** Passes on an event at once, and merges the events of the next `ms` milliseconds into one at the end of that time. */
export function throttled(source: Trigger, ms: number): Trigger {
  return (fire) => {
    let timer: NodeJS.Timeout | undefined;
    let isPending = false;
    const flush = (): void => {
      timer = isPending ? setTimeout(flush, ms).unref() : undefined;
      isPending = false;
      if (timer) fire();
    };
    const subscription = source(() => {
      isPending = true;
      if (!timer) flush();
    });
    return {
      [Symbol.dispose]: () => {
        subscription[Symbol.dispose]();
        clearTimeout(timer);
      },
    };
  };
}
