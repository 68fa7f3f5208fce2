import type { NodeId } from "@cluster-os/identity";
import type { Instant } from "@cluster-os/std";
import type { TriggeredFault, Fault, FaultPlan, TriggerPoint } from "./faults.ts";
import type { Fleet } from "./fleet.ts";
import type { NodeRunner } from "./simulated-node.ts";
import type { SimulatedNetwork } from "./network.ts";
import type { Timeline } from "./timeline.ts";

/** The parts of the simulation that faults affect. */
export interface FaultHost {
  readonly network: SimulatedNetwork;
  readonly timeline: Timeline;
  readonly fleet: Fleet;
  readonly runner: NodeRunner;
  readonly isRevoked: (nodeId: NodeId) => boolean;
  /** Declares that the cluster need not be healthy before `end`. */
  readonly disturbUntil: (end: Instant) => void;
  readonly note: (what: string, node?: number) => void;
}

/** Executes a fault plan, which has both timed faults and faults triggered by protocol events. */
export class FaultInjector {
  readonly #host: FaultHost;
  readonly #plan: FaultPlan;
  readonly #triggeredFaults: Map<TriggerPoint, TriggeredFault>;
  /** The nodes that have reached each trigger point. */
  readonly #arrived = new Map<TriggerPoint, Set<number>>();
  #disturbedUntil: Instant = -Infinity;

  constructor(plan: FaultPlan, host: FaultHost) {
    this.#host = host;
    this.#plan = plan;
    this.#triggeredFaults = new Map(plan.triggeredFaults.map((triggered) => [triggered.point, triggered]));
  }

  start(): void {
    for (const fault of this.#plan.faults) {
      this.#host.disturbUntil(fault.at + fault.ms);
      this.#host.timeline.at(fault.at, () => this.#startFault(fault));
    }
  }

  /** When the last fault that has started ends. */
  get disturbedUntil(): Instant {
    return this.#disturbedUntil;
  }

  /** Injects a fault now. */
  inject(fault: Fault): void {
    this.#startFault(fault);
  }

  /** Records that a node has reached a trigger point, and injects the fault that waits for it. */
  trigger(point: TriggerPoint, node: number): void {
    const triggered = this.#triggeredFaults.get(point);
    const arrived = this.#arrived.get(point) ?? new Set<number>();
    this.#arrived.set(point, arrived.add(node));
    if (!triggered || arrived.size <= triggered.skip) return;
    this.#triggeredFaults.delete(point);
    const at = this.#host.timeline.now + triggered.afterMs;
    this.#host.disturbUntil(at + triggered.ms);
    // Without a delay, the fault hits within the same step, before the node can notify any other.
    if (triggered.afterMs === 0) this.#attack(triggered, node);
    else this.#host.timeline.at(at, () => this.#attack(triggered, node));
  }

  #attack({ kind, ms, afterMs, isPermanent, pick }: TriggeredFault, node: number): void {
    const at = this.#host.timeline.now;
    const others = this.#host.fleet.numbers.filter((other) => other !== node);
    switch (kind) {
      case "isolate":
        return this.#startFault({ kind: "partition", at, ms, side: [node], isOneWay: false });
      case "mute":
        return this.#startFault({ kind: "mute", at, ms, node });
      case "sever": {
        const other = others[Math.floor(pick * others.length)];
        return other === undefined ? undefined : this.#startFault({ kind, at, ms, nodes: [node, other] });
      }
      case "crash":
        if (isPermanent) this.#failPermanently(node);
        return this.#startFault({ kind: "crash", at, ms, node, isMidStep: afterMs === 0 });
      default:
        kind satisfies never;
    }
  }

  #startFault(fault: Fault): void {
    const { fleet, runner, network, timeline, note, disturbUntil } = this.#host;
    const end = timeline.now + fault.ms;
    const numbers = fleet.numbers;
    disturbUntil(end);
    this.#disturbedUntil = Math.max(this.#disturbedUntil, end);
    switch (fault.kind) {
      case "crash":
        return runner.crash(fleet.get(fault.node), fault.ms, fault.isMidStep);
      case "freeze":
        note(`is frozen until ${Math.round(end)}`, fault.node);
        return runner.freeze(fleet.get(fault.node), fault.ms);
      case "clock":
        note(`has its clock set by ${Math.round(fault.byMs)} ms`, fault.node);
        fleet.get(fault.node).clockOffsetMs += fault.byMs;
        return;
      case "partition":
        return this.#partition(fault.side, end, fault.isOneWay);
      case "sever": {
        const [one, other] = fault.nodes;
        return this.#cut(end, `sever ${one} and ${other}`, [
          [one, other],
          [other, one],
        ]);
      }
      case "mute":
        return this.#cut(
          end,
          `mute ${fault.node}`,
          numbers.map((other) => [fault.node, other]),
        );
      case "deafen":
        return this.#cut(
          end,
          `deafen ${fault.node}`,
          numbers.map((other) => [other, fault.node]),
        );
      case "storm":
        note(`storm: loss ${fault.conditions.loss.toFixed(2)}`);
        network.conditions = fault.conditions;
        return timeline.at(end, () => {
          network.conditions = this.#plan.conditions;
        });
      default:
        fault satisfies never;
    }
  }

  #failPermanently(number: number): void {
    const node = this.#host.fleet.get(number);
    // A cluster with fewer than three servers cannot recover from losing one.
    const servers = node.protocol?.genesis?.payload.servers ?? [];
    if (servers.filter((nodeId) => !this.#host.isRevoked(nodeId)).length < 3) return;
    node.isLost = true;
    this.#host.note("fails permanently", number);
  }

  /** In a one-way partition, `side` still receives packets, but those that it sends are dropped. */
  #partition(side: readonly number[], end: Instant, isOneWay: boolean): void {
    const others = this.#host.fleet.numbers.filter((number) => !side.includes(number));
    const across = side.flatMap((one) => others.map((other) => [one, other] as const));
    const back = across.map(([one, other]) => [other, one] as const);
    const name = `${isOneWay ? "one-way " : ""}partition ${side.join(",")}`;
    this.#cut(end, name, isOneWay ? across : [...across, ...back]);
  }

  #cut(end: Instant, what: string, links: readonly (readonly [number, number])[]): void {
    const { network, note, timeline } = this.#host;
    note(`${what} until ${Math.round(end)}`);
    for (const [from, to] of links) network.cut(from, to);
    timeline.at(end, () => {
      note(`end of ${what}`);
      for (const [from, to] of links) network.restore(from, to);
    });
  }
}
