import type { Rng } from "@cluster-os/std";

/** A new join key: 32 random bytes in base64. */
export function newJoinKey(rng: Rng): string {
  return Buffer.from(rng.bytes(32)).toString("base64");
}

export interface ClusterConfigOptions {
  /** The number of initial members. If undefined, the nodes bootstrap once discovery is stable. */
  readonly expect: number | undefined;
  readonly rng: Rng;
  /** The timeout multiplier for slow hardware, unless `extraLines` set one. */
  readonly timeoutScale?: number;
  /** How long a server must be unreachable before it is replaced, for example "20s". */
  readonly failedServerGrace?: string;
  /** The maximum number of control-plane nodes: 1, 3 or 5. */
  readonly maxServers?: number;
  /** YAML lines to append. */
  readonly extraLines?: readonly string[];
}

/** Generates the config file for the nodes of a new cluster, with a fresh join key. */
export function clusterConfig(options: ClusterConfigOptions): string {
  const { expect, rng, timeoutScale = 1, failedServerGrace, maxServers, extraLines = [] } = options;
  const hasScale = extraLines.some((line) => /^(timeoutScale|patience):/m.test(line));
  const lines = [
    `joinKey: ${newJoinKey(rng)}`,
    ...(expect === undefined ? [] : [`expect: ${expect}`]),
    ...(timeoutScale === 1 || hasScale ? [] : [`patience: ${timeoutScale}`]),
    ...(failedServerGrace === undefined ? [] : [`failedServerGrace: ${failedServerGrace}`]),
    ...(maxServers === undefined ? [] : [`maxServers: ${maxServers}`]),
    ...extraLines,
  ];
  return `${lines.join("\n")}\n`;
}
