import { describeError, toHex } from "@cluster-os/std";
import { createLogger, onShutdown, systemClock, systemRng } from "@cluster-os/std/drivers";
import { KubeClient } from "../client/client.ts";
import { connectionFromKubeconfig, connectionInCluster, type Connection } from "../client/connection.ts";
import type { OperatorContext } from "./controller-context.ts";
import type { Manager } from "./manager.ts";
import { KubeMetrics } from "./metrics.ts";
import { operatorSettings, operatorUsage, type OperatorSettings } from "./operator-settings.ts";

export {
  createControllerContext,
  type AddControllerOptions,
  type ControllerContext,
  type ControllerContextOptions,
  type OperatorContext,
} from "./controller-context.ts";

export interface OperatorProgram {
  readonly name: string;
  /** Creates the operator's manager with all of its controllers. */
  readonly create: (context: OperatorContext) => Manager | Promise<Manager>;
  /** Replaces the default way to connect. It gets the value of --kubeconfig. */
  readonly connect?: (kubeconfig: string | undefined) => Promise<Connection>;
  /** After a missed renewal, campaigns again instead of exiting. Set it only if the manager's shutdown stops all work. */
  readonly survivesLostLease?: boolean;
}

function connectTo(kubeconfig: string | undefined): Promise<Connection> {
  return kubeconfig === undefined ? connectionInCluster() : connectionFromKubeconfig(kubeconfig);
}

/** Runs an operator process, from argument parsing to a graceful shutdown on SIGTERM. */
export async function runOperator(program: OperatorProgram): Promise<void> {
  const { name, create, connect = connectTo, survivesLostLease = false } = program;
  let settings: OperatorSettings | "help";
  try {
    settings = operatorSettings(name, process.argv.slice(2), process.env);
  } catch (error) {
    console.error(`${describeError(error)}\n${operatorUsage(name)}`);
    process.exitCode = 2;
    return;
  }
  if (settings === "help") return console.log(operatorUsage(name));
  const { kubeconfig, port, logLevel, timeouts, candidate, node } = settings;
  const logger = createLogger({ level: logLevel });
  const stopping = new AbortController();
  onShutdown(() => stopping.abort());
  try {
    const connection = await connect(kubeconfig);
    // The same in every term, so that a replica can renew a Lease that it lost and that no other replica has taken.
    const identity = `${candidate}_${toHex(systemRng.bytes(4))}`;
    // A replica that has lost its Lease, or handed it to a successor, starts again as a candidate.
    while (!stopping.signal.aborted) {
      const lost = new AbortController();
      let exitTimer: NodeJS.Timeout | undefined;
      const metrics = new KubeMetrics();
      using client = new KubeClient(connection, {
        userAgent: `cluster-os-${name}`,
        timeouts,
        onRequest: metrics.onRequest,
      });
      const operator = await create({
        client,
        metrics,
        identity,
        ...(node !== undefined && { node }),
        listen: { port },
        patience: timeouts.scale,
        onLost: (error, remainingMs = 0) => {
          // Work that is still running when another replica may lead ends with the process.
          if (!survivesLostLease || remainingMs === 0) process.exit(1);
          exitTimer = setTimeout(() => process.exit(1), remainingMs);
          lost.abort(error);
        },
        clock: systemClock,
        rng: systemRng,
        logger,
      });
      await operator.run(AbortSignal.any([stopping.signal, lost.signal]));
      clearTimeout(exitTimer);
    }
  } catch (error) {
    logger.error("the operator is exiting", { error: describeError(error) });
    process.exitCode = 1;
  }
}
