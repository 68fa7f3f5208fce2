import type { NodeId } from "@cluster-os/identity";
import { invariant } from "@cluster-os/std";
import type { SimulatedNode } from "./simulated-node.ts";

/** All nodes, indexed by number, address and node ID. */
export class Fleet {
  readonly #byNumber = new Map<number, SimulatedNode>();
  readonly #byAddress = new Map<string, SimulatedNode>();
  readonly #byNodeId = new Map<NodeId, SimulatedNode>();
  #all: readonly SimulatedNode[] = [];

  add(node: SimulatedNode): void {
    this.#byNumber.set(node.number, node);
    this.#byAddress.set(node.address, node);
    this.#byNodeId.set(node.nodeId, node);
    this.#all = [...this.#byNumber.values()];
  }

  get all(): readonly SimulatedNode[] {
    return this.#all;
  }

  get numbers(): readonly number[] {
    return [...this.#byNumber.keys()];
  }

  at(address: string): SimulatedNode | undefined {
    return this.#byAddress.get(address);
  }

  get(number: number): SimulatedNode {
    const node = this.#byNumber.get(number);
    invariant(node, `there is a node ${number}`);
    return node;
  }

  find(nodeId: NodeId): SimulatedNode {
    const node = this.#byNodeId.get(nodeId);
    invariant(node, `there is a node ${nodeId}`);
    return node;
  }
}
