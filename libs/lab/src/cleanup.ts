import { compareText } from "@cluster-os/std";

/** The resources of a lab, or of one machine, that still exist on the host. */
export interface Leftovers {
  /** The machines' init processes, their supervisors, and every process in one of the lab's cgroups. */
  readonly processes: readonly number[];
  /** Existing cgroups, without their descendants. */
  readonly cgroups: readonly string[];
  readonly namespaces: readonly string[];
  readonly directories: readonly string[];
}

export type CleanupAction =
  | { readonly kind: "kill"; readonly pids: readonly number[] }
  | { readonly kind: "remove-cgroup"; readonly path: string }
  | { readonly kind: "remove-namespace"; readonly namespace: string }
  | { readonly kind: "remove-directory"; readonly path: string };

/**
 * Plans the next cleanup step. Call it repeatedly until the plan is empty. While any process is alive, the plan only kills: a
 * supervisor may have started a machine since it was observed, so the caller must observe again before removing resources. All
 * processes are killed at once, because killing systemd-nspawn does not stop its machine.
 */
export function planCleanup(found: Leftovers): CleanupAction[] {
  const pids = [...new Set(found.processes)];
  if (pids.length > 0) return [{ kind: "kill", pids }];
  return [
    ...sorted(found.cgroups).map((path) => ({ kind: "remove-cgroup", path }) as const),
    ...sorted(found.namespaces).map((namespace) => ({ kind: "remove-namespace", namespace }) as const),
    // The directory goes last, because its records locate everything else.
    ...sorted(found.directories).map((path) => ({ kind: "remove-directory", path }) as const),
  ];
}

function sorted(items: readonly string[]): string[] {
  return [...new Set(items)].sort(compareText);
}
