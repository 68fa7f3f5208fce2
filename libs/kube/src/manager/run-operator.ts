import { describeError, toHex, type Clock, type Logger, type Rng } from "@cluster-os/std";
import { createLogger, onShutdown, systemClock, systemRng } from "@cluster-os/std/drivers";
import { KubeClient } from "../client/client.ts";
import { connectionFromKubeconfig, connectionInCluster, type Connection } from "../client/connection.ts";
import type { Manager } from "./manager.ts";
import { KubeMetrics } from "./metrics.ts";
import { operatorSettings, operatorUsage, type OperatorSettings } from "./operator-settings.ts";

/** The dependencies of an operator: its API client, identity and runtime services. */
export interface OperatorContext {
  readonly client: KubeClient;
  readonly metrics: KubeMetrics;
  /** The identity for leader election: the pod's name and a random suffix, so that it is unique across restarts. */
  readonly identity: string;
  /** The name of the Kubernetes Node that this process runs on, if known. */
  readonly node?: string;
  /** The address for /healthz, /readyz and /metrics. */
  readonly listen: { readonly port: number; readonly host?: string };
  /** The timeout scale. Default 1. */
  readonly patience?: number;
  /** Called when leadership is lost. It must exit the process. */
  readonly onLost: (error: Error) => void;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

export interface OperatorProgram {
  readonly name: string;
  /** Creates the operator's manager with all of its controllers. */
  readonly create: (context: OperatorContext) => Manager | Promise<Manager>;
  /** Replaces the default way to connect. It gets the value of --kubeconfig. */
  readonly connect?: (kubeconfig: string | undefined) => Promise<Connection>;
}

const CALL_TIMEOUT_MS = 30_000;

function connectTo(kubeconfig: string | undefined): Promise<Connection> {
  return kubeconfig === undefined ? connectionInCluster() : connectionFromKubeconfig(kubeconfig);
}

/** Runs an operator process, from argument parsing to a graceful shutdown on SIGTERM. */
export async function runOperator({ name, create, connect = connectTo }: OperatorProgram): Promise<void> {
  let settings: OperatorSettings | "help";
  try {
    settings = operatorSettings(name, process.argv.slice(2), process.env);
  } catch (error) {
    console.error(`${describeError(error)}\n${operatorUsage(name)}`);
    process.exitCode = 2;
    return;
  }
  if (settings === "help") return console.log(operatorUsage(name));
  const { kubeconfig, port, logLevel, patience, candidate, node } = settings;
  const logger = createLogger({ level: logLevel });
  const stopping = new AbortController();
  onShutdown(() => stopping.abort());
  try {
    const connection = await connect(kubeconfig);
    // A replica that has handed its Lease to a successor starts again as a candidate.
    while (!stopping.signal.aborted) {
      const metrics = new KubeMetrics();
      using client = new KubeClient(connection, {
        userAgent: `cluster-os-${name}`,
        timeoutMs: CALL_TIMEOUT_MS * patience,
        patience,
        onRequest: metrics.onRequest,
      });
      const operator = await create({
        client,
        metrics,
        identity: `${candidate}_${toHex(systemRng.bytes(4))}`,
        ...(node !== undefined && { node }),
        listen: { port },
        patience,
        onLost: () => process.exit(1),
        clock: systemClock,
        rng: systemRng,
        logger,
      });
      await operator.run(stopping.signal);
    }
  } catch (error) {
    logger.error("the operator is exiting", { error: describeError(error) });
    process.exitCode = 1;
  }
}
