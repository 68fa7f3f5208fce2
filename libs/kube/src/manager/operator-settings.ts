import { parseArgs } from "node:util";
import { Timeouts } from "@cluster-os/std";

/** An operator's settings, from its arguments and environment. */
export interface OperatorSettings {
  /** The path of a kubeconfig. Absent in a pod, which uses its service account. */
  readonly kubeconfig?: string;
  /** The port for /healthz, /readyz and /metrics. */
  readonly port: number;
  readonly logLevel: string;
  readonly timeouts: Timeouts;
  /** The pod's name, or the operator's name if POD_NAME is not set. */
  readonly candidate: string;
  /** The name of the Kubernetes Node, if NODE_NAME is set. */
  readonly node?: string;
}

const LOG_LEVELS = ["debug", "info", "warn", "error"];

export function operatorUsage(name: string): string {
  return (
    `usage: ${name} [--kubeconfig FILE] [--port PORT] [--log-level LEVEL]\n` +
    "Without a kubeconfig, the pod's service account is used. PORT (default 8080) serves /healthz, /readyz and " +
    "/metrics.\n" +
    `LEVEL is ${LOG_LEVELS.join(", ")} (default info).\n` +
    "The variable CLUSTER_OS_PATIENCE multiplies timeouts, for slow hardware (default 1)."
  );
}

/** Parses the arguments and environment of the operator `name`. Returns "help" for --help. */
export function operatorSettings(
  name: string,
  args: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): OperatorSettings | "help" {
  const { values } = parseArgs({
    args: [...args],
    options: {
      kubeconfig: { type: "string" },
      port: { type: "string", default: "8080" },
      "log-level": { type: "string", default: "info" },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) return "help";
  const { kubeconfig, "log-level": logLevel } = values;
  if (!LOG_LEVELS.includes(logLevel))
    throw new Error(`--log-level is ${LOG_LEVELS.join(", ")}, not "${logLevel}"`);
  return {
    ...(kubeconfig !== undefined && { kubeconfig }),
    port: portOf(values.port),
    logLevel,
    timeouts: timeoutsOf(environment["CLUSTER_OS_PATIENCE"] ?? "1"),
    candidate: environment["POD_NAME"] ?? name,
    ...(environment["NODE_NAME"] && { node: environment["NODE_NAME"] }),
  };
}

function portOf(text: string): number {
  const port = Number(text);
  if (/^[0-9]+$/.test(text) && port <= 65_535) return port;
  throw new Error(`--port is a number from 0 (a free one) to 65535, not "${text}"`);
}

function timeoutsOf(text: string): Timeouts {
  const scale = Number(text);
  if (scale >= 1 && Number.isFinite(scale)) return new Timeouts(scale);
  throw new Error(`CLUSTER_OS_PATIENCE is a number of at least 1, not "${text}"`);
}
