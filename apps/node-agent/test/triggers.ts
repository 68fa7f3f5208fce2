import type { Trigger } from "@cluster-os/reconcile";

/** For tests that run the rounds themselves. */
export const NEVER: Trigger = () => new DisposableStack();
