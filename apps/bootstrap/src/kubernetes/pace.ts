import type { KubernetesStatus } from "@cluster-os/kubernetes";
import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import type { Timeouts } from "@cluster-os/std";
import { scaledPeriod } from "../module.ts";

const CLOCKS_MS = 200;
const BUSY_MS = 1_000;
/** Lets one pass handle checks that are due at almost the same time. */
const SLACK_MS = 1_000;
const UNSETTLED_MS = 10_000;
/** A server's own probe is the fallback if the control plane's requests do not reveal a failure. */
const SERVER_MS = 25_000;

export interface PaceInput {
  /** A join waits for another server's clock. */
  readonly awaitsClocks: boolean;
  /** The node is not ready, or a role change or upgrade is in progress. */
  readonly isBusy: boolean;
  /** The time until the next check of the certificates is due. */
  readonly certificatesMs: number;
  readonly status: KubernetesStatus | undefined;
  /** The number of elected servers. */
  readonly servers: number;
  /** The time until the next host repair is due. */
  readonly repairMs: number;
  readonly timeouts: Timeouts;
}

/** Returns the milliseconds until the next Kubernetes pass, if no trigger fires. */
export function kubernetesPeriodMs(input: PaceInput): number {
  const { awaitsClocks, isBusy, certificatesMs, status, servers, repairMs, timeouts } = input;
  if (awaitsClocks) return timeouts.ms(CLOCKS_MS);
  if (isBusy) return timeouts.ms(BUSY_MS);
  const dueMs = Math.min(repairMs, Math.max(0, certificatesMs) + SLACK_MS);
  if (status?.kind !== "server") return Math.min(dueMs, RESYNC_MS);
  const probeMs = isEtcdSettled(status, servers) ? SERVER_MS : UNSETTLED_MS;
  return Math.min(dueMs, scaledPeriod(probeMs, timeouts));
}

function isEtcdSettled({ etcdMembers, leader, isEtcdFull }: KubernetesStatus, servers: number): boolean {
  const areVoters = etcdMembers.every(({ healthy, isLearner }) => healthy && !isLearner);
  return areVoters && etcdMembers.length === servers && leader !== undefined && !isEtcdFull;
}
