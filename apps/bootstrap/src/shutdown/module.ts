import { FlushRequest, ShutdownOrder } from "@cluster-os/api";
import { encodeCbor, nodeName, type NodeId } from "@cluster-os/identity";
import { distinct, Notifier } from "@cluster-os/reconcile";
import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import type { Module, ModuleContext } from "../module.ts";
import type { MonitoringModule } from "../monitoring/module.ts";
import { parseBody, PeerApiError, type PeerHandler } from "../peer-api/protocol.ts";
import { FLUSH_TOPIC, LastFlush } from "./last-flush.ts";
import { ORDER_TOPIC, ShutdownOrders, STATE_TOPIC } from "./orders.ts";
import { peersOf, type Peer } from "./peers.ts";

/** Shuts the cluster down on a server's order, and lets nodes that stop for any reason wait for each other's data. */
export function shutdownModule(
  context: ModuleContext,
  { monitoring }: { readonly monitoring: MonitoringModule },
): Module {
  const { self, view, power: host, timeouts, clock, rng } = context;
  if (!host) {
    const refuse = (): Promise<never> =>
      Promise.reject(new PeerApiError(409, "this daemon may not power its host off"));
    return { routes: { shutdown: refuse, lastFlush: refuse } };
  }
  const common = { host, timeouts, clock, logger: context.logger.child({ part: "shutdown" }) };
  const requests = new Notifier();
  const nodes = (): readonly Peer[] => peersOf(context, monitoring.expected(), peerHandlers);
  const isServer = (): boolean => view.isServer(self);
  const orders = new ShutdownOrders({ ...common, isServer, nodes, changed: requests.notify, rng });
  const lastFlush = new LastFlush(common);
  const requireServer = (from: NodeId): void => {
    if (!view.isServer(from)) throw new PeerApiError(403, "only a server can shut the cluster down");
  };
  const peerHandlers: Record<string, PeerHandler> = {
    [STATE_TOPIC]: async (from) => {
      requireServer(from);
      return encodeCbor(await orders.state());
    },
    [ORDER_TOPIC]: async (from, body) => {
      requireServer(from);
      await orders.accept(parseBody(ORDER_TOPIC, ShutdownOrder, body), nodeName(from));
      return encodeCbor({});
    },
    [FLUSH_TOPIC]: async (from, body, signal) =>
      encodeCbor({
        isDone: await lastFlush.respond(from, parseBody(FLUSH_TOPIC, FlushRequest, body), signal),
      }),
  };
  return {
    peerHandlers,
    routes: {
      shutdown: (request) => orders.request(request),
      async lastFlush({ runsCeph }, signal) {
        if (!(await host.isStopping()))
          throw new PeerApiError(409, "this node is not stopping; only its own shutdown uses this request");
        const others = nodes().filter(({ nodeId }) => nodeId !== self);
        return lastFlush.finish(others, { id: Buffer.from(rng.bytes(8)).toString("hex"), runsCeph }, signal);
      },
    },
    loops: [
      {
        name: "shutdown",
        triggers: [requests.trigger, distinct(context.viewChanged, isServer)],
        // The wall clock can step, so a long wait is taken in parts.
        round: async () => Math.min(await orders.round(), RESYNC_MS),
      },
    ],
  };
}
