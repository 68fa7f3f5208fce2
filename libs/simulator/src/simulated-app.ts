import type { planIndex } from "@cluster-os/admission";
import type { NodeId } from "@cluster-os/identity";
import { invariant, randomInteger, utf8, type Rng } from "@cluster-os/std";
import type { Fleet } from "./fleet.ts";
import { InvariantViolation } from "./invariants.ts";
import type { NodeRunner, SimulatedNode } from "./simulated-node.ts";
import type { Timeline } from "./timeline.ts";

export interface AppHost {
  readonly rng: Rng;
  readonly timeline: Timeline;
  readonly fleet: Fleet;
  readonly runner: NodeRunner;
  /** Whether the node can commit an API write. */
  readonly canDecide: (node: SimulatedNode) => boolean;
  readonly planIndex: typeof planIndex;
}

/** The minimum and maximum latency of an API call. */
const API_LATENCY_MS = [25, 525] as const;
const MAX_INDEX = 4_000;
const TOPIC = "simulator/word";

/** Models the application's part of formation and membership: it allocates indexes and sends messages. */
export class SimulatedApp {
  readonly #host: AppHost;
  /** The index objects in each cluster's API. */
  readonly #indexes = new Map<string, Map<number, NodeId>>();
  readonly #received = new Set<string>();
  #sent = 0;

  constructor(host: AppHost) {
    this.#host = host;
  }

  /** Handles a join request on a server. Other servers may be handling requests concurrently. */
  admit(server: SimulatedNode, nodeId: NodeId): void {
    const { planIndex, runner } = this.#host;
    const admitUnder = (index: number): void => runner.step(server, { kind: "admit", nodeId, index });
    this.#callApi(server, (taken) => {
      const admitted = server.protocol?.roster?.entries() ?? [];
      const plan = planIndex({ nodeId, maxIndex: MAX_INDEX, taken, admitted });
      invariant(plan.kind !== "none-left", "there are more indexes than nodes");
      const { kind, index } = plan;
      if (kind === "given") return admitUnder(index);
      this.#callApi(server, () => {
        if (taken.has(index)) return this.admit(server, nodeId);
        taken.set(index, nodeId);
        admitUnder(index);
      });
    });
  }

  /** Models the leader's periodic task of creating an index object for every admitted node. */
  reconcileIndexes(): void {
    const { fleet, canDecide } = this.#host;
    const leaders = new Map(fleet.all.filter(canDecide).map((server) => [server.clusterId, server]));
    for (const leader of leaders.values()) {
      const taken = this.#indexesOf(leader);
      for (const { nodeId, index } of leader.protocol?.roster?.entries() ?? [])
        if (!taken.has(index)) taken.set(index, nodeId);
    }
  }

  /** Sends a message between two random nodes. It must be delivered at most once. */
  sendMessage(): void {
    const { rng, fleet, runner } = this.#host;
    const [from, to] = [0, 1].map(() => fleet.all[randomInteger(rng, fleet.all.length)] as SimulatedNode);
    if (!from || !to || from === to) return;
    this.#sent += 1;
    const body = utf8(String(this.#sent));
    runner.step(from, { kind: "send-message", to: to.nodeId, topic: TOPIC, body });
  }

  /** Checks that a delivered message is not a duplicate. */
  receive(node: SimulatedNode, topic: string, body: Uint8Array): void {
    if (topic !== TOPIC) return;
    const delivery = `${node.number}.${node.starts} ${Buffer.from(body).toString("latin1")}`;
    if (this.#received.has(delivery))
      throw new InvariantViolation(`${node.number} handles one message twice, although it was sent once`);
    this.#received.add(delivery);
  }

  /** Runs an API call after a delay. The call is dropped if the server has no quorum. */
  #callApi(server: SimulatedNode, action: (taken: Map<number, NodeId>) => void): void {
    const { timeline, rng, canDecide } = this.#host;
    const [shortest, longest] = API_LATENCY_MS;
    const { starts } = server;
    timeline.after(shortest + (longest - shortest) * rng.fraction(), () => {
      if (server.isUp && server.starts === starts && canDecide(server)) action(this.#indexesOf(server));
    });
  }

  #indexesOf({ clusterId = "" }: SimulatedNode): Map<number, NodeId> {
    const indexes = this.#indexes.get(clusterId) ?? new Map<number, NodeId>();
    this.#indexes.set(clusterId, indexes);
    return indexes;
  }
}
