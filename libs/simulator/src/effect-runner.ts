import { decodeNodeState, type NodeProtocolEffect } from "@cluster-os/formation";
import type { FaultInjector } from "./fault-injector.ts";
import type { Fleet } from "./fleet.ts";
import { InvariantViolation, type ClusterInvariants, type Clusters } from "./invariants.ts";
import type { Packet, SimulatedNetwork } from "./network.ts";
import type { Revocations } from "./revocations.ts";
import type { SimulatedApp } from "./simulated-app.ts";
import type { SimulatedKubernetes } from "./simulated-kubernetes.ts";
import { descriptionOf, type NodeRunner, type SimulatedNode } from "./simulated-node.ts";
import type { Timeline } from "./timeline.ts";
import type { Views } from "./views.ts";

export interface EffectHost {
  readonly timeline: Timeline;
  readonly fleet: Fleet;
  readonly runner: NodeRunner;
  readonly network: SimulatedNetwork;
  readonly kubernetes: SimulatedKubernetes;
  readonly clusters: Clusters;
  readonly views: Views;
  readonly app: SimulatedApp;
  readonly faults: FaultInjector;
  readonly revocations: Revocations;
  readonly persistLateMs: number;
  readonly note: (node: SimulatedNode, what: string) => void;
}

/**
 * Executes the nodes' effects, reports them to the invariant checkers, and triggers the faults that wait for
 * them.
 */
export class EffectRunner {
  readonly #host: EffectHost;

  constructor(host: EffectHost) {
    this.#host = host;
  }

  apply(node: SimulatedNode, effect: NodeProtocolEffect): void {
    const { app, views, note } = this.#host;
    switch (effect.kind) {
      case "persist":
        return this.#persist(node, effect.state);
      case "send": {
        const to = this.#host.fleet.at(effect.to);
        return to && this.#send(node, to, effect);
      }
      case "multicast":
        if (!this.#host.network.hasMulticast) return;
        for (const to of this.#host.fleet.all) if (to !== node) this.#send(node, to, effect);
        return;
      case "application":
        return app.admit(node, effect.applicant.nodeId);
      case "admitted":
      case "epoch":
      case "established":
        return this.#become(node, effect);
      case "member-changed":
        return views.note(node, effect.member);
      case "fact-learned":
        return;
      case "ring-key":
        return this.#host.revocations.noteRing(node, effect.ringKey);
      case "message":
        return app.receive(node, effect.topic, effect.body);
      case "misconduct":
        throw new InvariantViolation(
          `${node.number} reports misconduct (${effect.what}) by ${this.#host.fleet.find(effect.nodeId).number}, but all nodes are correct`,
        );
      case "diagnostic":
        return note(node, `reports ${effect.diagnostic.kind}`);
      default:
        effect satisfies never;
    }
  }

  /** Notifies the node that it has become a voter of the control plane of bootstrap epoch `epoch`. */
  joined(number: number, epoch: number): void {
    const { fleet, runner, note } = this.#host;
    const node = fleet.get(number);
    note(node, `has joined epoch ${epoch}`);
    runner.step(node, { kind: "joined", epoch });
    runner.step(node, { kind: "describe", description: descriptionOf("ready", epoch) });
  }

  #persist(node: SimulatedNode, state: Uint8Array): void {
    const { persistLateMs, timeline } = this.#host;
    if (persistLateMs === 0) node.disk = state;
    else {
      const { starts } = node;
      timeline.after(persistLateMs, () => {
        if (node.isUp && node.starts === starts) node.disk = state;
      });
    }
    // After admission, genesis ballots no longer matter and the state grows.
    if (node.clusterId === undefined) this.#noteBallot(node, state);
  }

  #noteBallot(node: SimulatedNode, state: Uint8Array): void {
    const { faults, clusters } = this.#host;
    const { genesisBallot, bootCounter } = decodeNodeState(state);
    clusters.noteBootCounter(node.nodeId, bootCounter);
    if (genesisBallot.accepted) faults.trigger("accepted", node.number);
    else if (genesisBallot.promised?.proposer === node.nodeId) faults.trigger("proposing", node.number);
  }

  #become(
    node: SimulatedNode,
    effect: Extract<NodeProtocolEffect, { kind: "admitted" | "epoch" | "established" }>,
  ): void {
    const { fleet, faults, kubernetes, clusters, note } = this.#host;
    switch (effect.kind) {
      case "admitted":
        note(node, `is member ${effect.index} of ${effect.clusterId.slice(0, 8)}`);
        node.clusterId = effect.clusterId;
        node.homeId = effect.clusterId;
        clusters.noteMember(node.nodeId, effect.clusterId, effect.index);
        return faults.trigger("decided", node.number);
      case "epoch":
        note(
          node,
          `learns that epoch ${effect.epoch} is initialized by ${fleet.find(effect.initialiser).number}`,
        );
        this.#clusterOf(node).noteEpoch(effect.epoch, effect.initialiser);
        if (effect.epoch > 0) faults.trigger("superseded", node.number);
        else if (effect.initialiser === node.nodeId) faults.trigger("appointed", node.number);
        return kubernetes.follow(node.number, effect.epoch, effect.initialiser);
      case "established": {
        const { epoch, servers } = effect.established;
        note(node, `knows: epoch ${epoch} is established`);
        node.isEstablished = true;
        this.#clusterOf(node).noteEstablished(effect.established);
        faults.trigger("established", node.number);
        if (servers.includes(node.nodeId)) kubernetes.follow(node.number, epoch, undefined);
        return;
      }
      default:
        effect satisfies never;
    }
  }

  #clusterOf({ clusterId = "" }: SimulatedNode): ClusterInvariants {
    return this.#host.clusters.of(clusterId);
  }

  #send(from: SimulatedNode, to: SimulatedNode, message: Packet): void {
    const { network, timeline, runner } = this.#host;
    const { bytes, byStream } = message;
    network.transmit(from.number, to.number, message, (delayMs) =>
      timeline.after(delayMs, () =>
        runner.step(to, { kind: "datagram", from: from.address, bytes, byStream }),
      ),
    );
  }
}
