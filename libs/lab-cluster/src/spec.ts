import type { Capability } from "@cluster-os/lab";

/** The times are for containers. A slower driver lengthens them. */
export interface WaitSettings {
  /** The least timeout of a wait, for a cluster that keeps the host busy. */
  readonly atLeastMs?: number;
  /** The pause between two checks. Default: 500. */
  readonly everyMs?: number;
  /** How long a repeatable call is retried while the API or slurmctld is unavailable. Default: 0. */
  readonly outageMs?: number;
}

export interface ClusterSpec {
  /** The lab's name. Default: that of `cluster-os`. */
  readonly name?: string;
  readonly nodes: number;
  /** The number of nodes on a host that has no room for `nodes`. */
  readonly minNodes?: number;
  /** As for `cluster-os up --features`. Default: "none". */
  readonly features?: string;
  readonly capabilities?: readonly Capability[];
  /** The least `timeoutScale` of the nodes. The driver may need more. */
  readonly timeoutScale?: number;
  /** More options for `cluster-os up`. */
  readonly up?: readonly string[];
  /** Added to the environment of `cluster-os`. */
  readonly env?: Readonly<Record<string, string>>;
  readonly waits?: WaitSettings;
  /** Receives each line of `cluster-os up`. */
  readonly onProgress?: (line: string) => void;
  /** Uses the running lab as it is, and never removes it. */
  readonly reuse?: boolean;
}

/** How much slower than containers a driver's machines are. */
interface DriverPace {
  readonly slowness: number;
  readonly timeoutScale: number;
}

const READY_TIMEOUT_S = 780;

/** The arguments of `cluster-os up`. An option in `spec.up` or `options` replaces its default. */
export function upArguments(
  spec: ClusterSpec,
  driver: DriverPace,
  options: readonly string[],
): readonly string[] {
  const { nodes, timeoutScale = 1, up = [] } = spec;
  const given = [...up, ...options];
  const defaults = { "--nodes": nodes, "--timeout": Math.ceil(READY_TIMEOUT_S * driver.slowness) };
  return [
    "up",
    ...Object.entries(defaults).flatMap(([flag, value]) =>
      given.includes(flag) ? [] : [flag, String(value)],
    ),
    ...(timeoutScale > driver.timeoutScale ? ["--config-line", `timeoutScale: ${timeoutScale}`] : []),
    ...given,
  ];
}
