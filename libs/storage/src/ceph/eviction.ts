/**
 * Decides when to evict a client that does not release a database's lock. The kernel's client keeps its locks while the node's
 * programs hang, so Ceph's own timeouts never expire. See docs/adr/0088.
 */
import type { Instant, Timeouts } from "@cluster-os/std";

/** Where the successors of the hub and of the accounting database write "HOLDER TIME" while they wait, below the file system's root. */
export const EVICTION_REQUESTS: readonly string[] = [
  "system/jupyterhub/hub.lock.evict",
  "system/slurm-accounting/lock.evict",
];

export const EVICTION_POLL_MS = 10_000;
/** A node that is merely busy stops a replaced hub or database well within this time. */
const WAIT_MS = 90_000;
/** Time alone proves nothing while storage stalls. A slow node also renews less often, which lengthens the wait. */
const RENEWALS = 8;
const ABANDONED_MS = 60_000;

/** What one monitor's node has seen of a request. */
export interface EvictionWatch {
  /** The holder's client ID in Ceph. */
  readonly client: string;
  readonly request: string;
  readonly since: Instant;
  readonly renewedAt: Instant;
  readonly renewals: number;
}

/** `text` is the content of the request's file. Only changes count, so a file that was left behind has no effect. */
export function watchEviction(
  before: EvictionWatch | undefined,
  text: string,
  now: Instant,
  timeouts: Timeouts,
): EvictionWatch | undefined {
  // Ceph takes the ID 0 to mean all clients.
  const [request, client] = /^client([1-9]\d{0,14}) \d+\n/.exec(text) ?? [];
  if (request === undefined || client === undefined) return undefined;
  if (before?.client !== client || now - before.renewedAt > timeouts.ms(ABANDONED_MS))
    return { client, request, since: now, renewedAt: now, renewals: 0 };
  return request === before.request
    ? before
    : { ...before, request, renewedAt: now, renewals: before.renewals + 1 };
}

export function isEvictionDue({ since, renewedAt, renewals }: EvictionWatch): boolean {
  return renewals >= RENEWALS && renewedAt - since >= WAIT_MS;
}
