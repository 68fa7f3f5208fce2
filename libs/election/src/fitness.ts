/**
 * What makes a node a worse control-plane server than an ordinary PC, and by how much. The classes are
 * coarse, so that identical hardware gets equal penalties.
 */
const PENALTIES = {
  wifi: 1,
  "slow-disk": 2,
  "very-slow-disk": 4,
  "low-memory": 4,
  "insufficient-memory": Infinity,
  "opted-out": Infinity,
} as const;
export type ServerLimit = keyof typeof PENALTIES;

/** The limits that a node reports. No report counts as an ordinary PC, and unknown values are ignored. */
export type ServerLimits = readonly string[] | undefined;

/** Nodes with a lower penalty are chosen first. */
export function serverPenalty(limits: ServerLimits): number {
  return Object.entries(PENALTIES)
    .filter(([limit]) => limits?.includes(limit))
    .reduce((sum, [, penalty]) => sum + penalty, 0);
}

/** Whether the node may be chosen as a server at all. */
export function canBeServer(limits: ServerLimits): boolean {
  return Number.isFinite(serverPenalty(limits));
}

export function isOptedOut(limits: ServerLimits): boolean {
  return limits?.includes("opted-out") ?? false;
}

/**
 * Whether the node should be a server only if there is no better one. WiFi plus a hard disk is not enough for
 * that.
 */
export function isUnfit(limits: ServerLimits): boolean {
  return serverPenalty(limits) >= PENALTIES["low-memory"];
}

/** Whether the node is known to have enough memory and a fast disk. */
export function isFit(limits: ServerLimits): boolean {
  return limits !== undefined && serverPenalty(limits) <= PENALTIES.wifi;
}

/** kubeadm's preflight check rejects a control-plane node with less memory. */
const KUBEADM_MINIMUM_BYTES = 1_700 * 2 ** 20;
/** A 4 GB node stays above this, even with shared graphics memory. */
const LOW_MEMORY_BYTES = 2.5 * 2 ** 30;
/** etcd's recommended limit for a synced write. */
export const SLOW_FLUSH_MS = 10;
/** Well above a healthy hard disk. */
const VERY_SLOW_FLUSH_MS = 50;
const FLUSHES_FOR_SLOW = 3;
const OBSERVATION_FOR_VERY_SLOW_MS = 600_000;

/** All flushes that were timed so far. Load only adds latency, so the fastest one describes the disk. */
export interface FlushHistory {
  readonly fastestMs: number;
  readonly count: number;
  /** The time between the first and the last measurement. */
  readonly spanMs: number;
}

export interface ServerFacts {
  readonly isOptedOut: boolean;
  /** 0 if unknown. */
  readonly memoryBytes: number;
  readonly usesKubeadm: boolean;
  readonly flushes: FlushHistory | undefined;
  readonly hasOnlyWifi: boolean;
}

export function serverLimits(facts: ServerFacts): readonly ServerLimit[] {
  return [
    ...(facts.isOptedOut ? (["opted-out"] as const) : []),
    ...memoryLimits(facts),
    ...diskLimits(facts.flushes),
    ...(facts.hasOnlyWifi ? (["wifi"] as const) : []),
  ];
}

function memoryLimits({ memoryBytes, usesKubeadm }: ServerFacts): readonly ServerLimit[] {
  if (memoryBytes === 0 || memoryBytes >= LOW_MEMORY_BYTES) return [];
  return [usesKubeadm && memoryBytes < KUBEADM_MINIMUM_BYTES ? "insufficient-memory" : "low-memory"];
}

function diskLimits(flushes: FlushHistory | undefined): readonly ServerLimit[] {
  if (!flushes || flushes.count < FLUSHES_FOR_SLOW || flushes.fastestMs <= SLOW_FLUSH_MS) return [];
  const isVerySlow = flushes.fastestMs > VERY_SLOW_FLUSH_MS && flushes.spanMs >= OBSERVATION_FOR_VERY_SLOW_MS;
  return [isVerySlow ? "very-slow-disk" : "slow-disk"];
}
