import { compareText } from "@cluster-os/std";
import { hardwareAddress, type LabNames } from "./names.ts";

/** The fabric's end of a machine's veth pair. */
export interface Port {
  readonly machine: number;
  /** The bridge it is attached to. */
  readonly bridge: string | undefined;
  readonly isUp: boolean;
}

/** The observed state of a lab's network. */
export interface FabricState {
  /** Network namespaces of this host. */
  readonly namespaces: readonly string[];
  /** Bridges in the fabric. */
  readonly bridges: readonly string[];
  readonly ports: readonly Port[];
}

export interface DesiredFabric {
  /** The machines that need a network: those that are running or about to start. */
  readonly machines: readonly number[];
  /** Partition groups. Machines can reach only their own group. Those in no group form one more group. */
  readonly groups: readonly (readonly number[])[];
  readonly unplugged: readonly number[];
}

export type FabricAction =
  | { readonly kind: "add-namespace"; readonly namespace: string }
  | { readonly kind: "add-bridge"; readonly bridge: string }
  | {
      readonly kind: "add-veth";
      readonly machine: number;
      readonly namespace: string;
      readonly address: string;
    }
  | { readonly kind: "remove-veth"; readonly machine: number }
  | { readonly kind: "attach"; readonly machine: number; readonly bridge: string }
  | { readonly kind: "switch"; readonly machine: number; readonly isUp: boolean }
  | { readonly kind: "remove-bridge"; readonly bridge: string }
  | { readonly kind: "remove-namespace"; readonly namespace: string };

/** The bridge for machines that are in no group. The groups' bridges are numbered from 1. */
export const COMMON_BRIDGE = "br0";

/**
 * Plans the actions that connect exactly the desired machines, each by a veth pair to its group's bridge. A fabric has
 * no address and no uplink. The plan is empty if the observed state already matches.
 */
export function planFabric(names: LabNames, observed: FabricState, desired: DesiredFabric): FabricAction[] {
  const bridgeOf = (machine: number): string => {
    const group = desired.groups.findIndex((members) => members.includes(machine));
    return group < 0 ? COMMON_BRIDGE : `br${group + 1}`;
  };
  const bridges = [...new Set([COMMON_BRIDGE, ...desired.machines.map(bridgeOf)])].sort(compareText);
  const hasFabric = observed.namespaces.includes(names.fabric);
  const actions: FabricAction[] = [];

  if (!hasFabric) actions.push({ kind: "add-namespace", namespace: names.fabric });
  for (const bridge of bridges) {
    if (!hasFabric || !observed.bridges.includes(bridge)) actions.push({ kind: "add-bridge", bridge });
  }
  for (const machine of desired.machines) {
    const namespace = names.machine(machine);
    const port = hasFabric ? observed.ports.find((one) => one.machine === machine) : undefined;
    const hasNamespace = observed.namespaces.includes(namespace);
    if (!hasNamespace) {
      // The kernel destroys a removed namespace asynchronously, so its veth pair may still exist.
      if (port !== undefined) actions.push({ kind: "remove-veth", machine });
      actions.push({ kind: "add-namespace", namespace });
    }
    const isNew = !hasNamespace || port === undefined;
    if (isNew) actions.push({ kind: "add-veth", machine, namespace, address: hardwareAddress(namespace) });
    if (isNew || port.bridge !== bridgeOf(machine))
      actions.push({ kind: "attach", machine, bridge: bridgeOf(machine) });
    const isUp = !desired.unplugged.includes(machine);
    if (isNew || port.isUp !== isUp) actions.push({ kind: "switch", machine, isUp });
  }
  for (const { machine } of hasFabric ? observed.ports : []) {
    if (!desired.machines.includes(machine)) actions.push({ kind: "remove-veth", machine });
  }
  for (const namespace of observed.namespaces) {
    const machine = names.numberOf(namespace);
    if (machine !== undefined && !desired.machines.includes(machine))
      actions.push({ kind: "remove-namespace", namespace });
  }
  for (const bridge of hasFabric ? observed.bridges : []) {
    if (!bridges.includes(bridge)) actions.push({ kind: "remove-bridge", bridge });
  }
  return actions;
}
