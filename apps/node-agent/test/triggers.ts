import type { Trigger } from "@cluster-os/reconcile";

/** For tests that run the passes themselves. */
export const NEVER: Trigger = () => new DisposableStack();
