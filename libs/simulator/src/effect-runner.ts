import { decodeNodeState, type NodeProtocolEffect } from "@cluster-os/formation";
import type { FaultInjector } from "./fault-injector.ts";
import type { Fleet } from "./fleet.ts";
import { InvariantViolation, type ClusterInvariants, type Clusters } from "./invariants.ts";
import type { Packet, SimulatedNetwork } from "./network.ts";
import type { Revocations } from "./revocations.ts";
import type { SimulatedApp } from "./simulated-app.ts";
import type { SimulatedKubernetes } from "./simulated-kubernetes.ts";
import { descriptionOf, type MachineRunner, type SimulatedMachine } from "./simulated-machine.ts";
import type { Timeline } from "./timeline.ts";
import type { Views } from "./views.ts";

export interface EffectHost {
  readonly timeline: Timeline;
  readonly fleet: Fleet;
  readonly runner: MachineRunner;
  readonly network: SimulatedNetwork;
  readonly kubernetes: SimulatedKubernetes;
  readonly clusters: Clusters;
  readonly views: Views;
  readonly app: SimulatedApp;
  readonly faults: FaultInjector;
  readonly revocations: Revocations;
  readonly persistLateMs: number;
  readonly note: (machine: SimulatedMachine, what: string) => void;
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

  apply(machine: SimulatedMachine, effect: NodeProtocolEffect): void {
    const { app, views, note } = this.#host;
    switch (effect.kind) {
      case "persist":
        return this.#persist(machine, effect.state);
      case "send": {
        const to = this.#host.fleet.at(effect.to);
        return to && this.#send(machine, to, effect);
      }
      case "multicast":
        if (!this.#host.network.hasMulticast) return;
        for (const to of this.#host.fleet.all) if (to !== machine) this.#send(machine, to, effect);
        return;
      case "application":
        return app.admit(machine, effect.applicant.nodeId);
      case "admitted":
      case "epoch":
      case "established":
        return this.#become(machine, effect);
      case "member-changed":
        return views.note(machine, effect.member);
      case "fact-learned":
        return;
      case "ring-key":
        return this.#host.revocations.noteRing(machine, effect.ringKey);
      case "message":
        return app.receive(machine, effect.topic, effect.body);
      case "misconduct":
        throw new InvariantViolation(
          `${machine.number} reports misconduct (${effect.what}) by ${this.#host.fleet.find(effect.nodeId).number}, but all nodes are correct`,
        );
      case "diagnostic":
        return note(machine, `reports ${effect.diagnostic.kind}`);
      default:
        effect satisfies never;
    }
  }

  /** Notifies the node that it has become a voter of the control plane of bootstrap epoch `epoch`. */
  joined(number: number, epoch: number): void {
    const { fleet, runner, note } = this.#host;
    const machine = fleet.get(number);
    note(machine, `has joined epoch ${epoch}`);
    runner.step(machine, { kind: "joined", epoch });
    runner.step(machine, { kind: "describe", description: descriptionOf("ready", epoch) });
  }

  #persist(machine: SimulatedMachine, state: Uint8Array): void {
    const { persistLateMs, timeline } = this.#host;
    if (persistLateMs === 0) machine.disk = state;
    else {
      const { starts } = machine;
      timeline.after(persistLateMs, () => {
        if (machine.isUp && machine.starts === starts) machine.disk = state;
      });
    }
    // After admission, genesis ballots no longer matter and the state grows.
    if (machine.clusterId === undefined) this.#noteBallot(machine, state);
  }

  #noteBallot(machine: SimulatedMachine, state: Uint8Array): void {
    const { faults, clusters } = this.#host;
    const { genesisBallot, bootCounter } = decodeNodeState(state);
    clusters.noteBootCounter(machine.nodeId, bootCounter);
    if (genesisBallot.accepted) faults.trigger("accepted", machine.number);
    else if (genesisBallot.promised?.proposer === machine.nodeId) faults.trigger("proposing", machine.number);
  }

  #become(
    machine: SimulatedMachine,
    effect: Extract<NodeProtocolEffect, { kind: "admitted" | "epoch" | "established" }>,
  ): void {
    const { fleet, faults, kubernetes, clusters, note } = this.#host;
    switch (effect.kind) {
      case "admitted":
        note(machine, `is member ${effect.index} of ${effect.clusterId.slice(0, 8)}`);
        machine.clusterId = effect.clusterId;
        machine.homeId = effect.clusterId;
        clusters.noteMember(machine.nodeId, effect.clusterId, effect.index);
        return faults.trigger("decided", machine.number);
      case "epoch":
        note(
          machine,
          `learns that epoch ${effect.epoch} is initialized by ${fleet.find(effect.initialiser).number}`,
        );
        this.#clusterOf(machine).noteEpoch(effect.epoch, effect.initialiser);
        if (effect.epoch > 0) faults.trigger("superseded", machine.number);
        else if (effect.initialiser === machine.nodeId) faults.trigger("appointed", machine.number);
        return kubernetes.follow(machine.number, effect.epoch, effect.initialiser);
      case "established": {
        const { epoch, servers } = effect.established;
        note(machine, `knows: epoch ${epoch} is established`);
        machine.isEstablished = true;
        this.#clusterOf(machine).noteEstablished(effect.established);
        faults.trigger("established", machine.number);
        if (servers.includes(machine.nodeId)) kubernetes.follow(machine.number, epoch, undefined);
        return;
      }
      default:
        effect satisfies never;
    }
  }

  #clusterOf({ clusterId = "" }: SimulatedMachine): ClusterInvariants {
    return this.#host.clusters.of(clusterId);
  }

  #send(from: SimulatedMachine, to: SimulatedMachine, message: Packet): void {
    const { network, timeline, runner } = this.#host;
    const { bytes, byStream } = message;
    network.transmit(from.number, to.number, message, (delayMs) =>
      timeline.after(delayMs, () =>
        runner.step(to, { kind: "datagram", from: from.address, bytes, byStream }),
      ),
    );
  }
}
