import { isIPv4 } from "node:net";
import {
  findCondition,
  FRONT_DOOR_HOST,
  FRONT_DOOR_READY_CONDITION,
  type ClusterNodeObject,
  type FrontDoorSpec,
  type JupyterNodeStatus,
} from "@cluster-os/api";
import { isCertifiable } from "./authority.ts";
import type { FrontDoorCondition } from "./report.ts";

/** Each of them probes all the others. */
const MAX_ANNOUNCERS = 5;
/** Browsers limit the size of a certificate. */
const MAX_ADDRESSES = 2000;
const MAX_PROBLEMS = 3;

/** What matters of a node with the package cluster-os-jupyter. */
export interface DoorNode extends JupyterNodeStatus {
  readonly name: string;
  readonly index: number;
  readonly isReady: boolean;
  readonly meshAddress: string | undefined;
  readonly lanAddresses: readonly string[];
}

export function doorNodeOf({ metadata, status }: ClusterNodeObject): DoorNode | undefined {
  if (!status?.jupyter) return undefined;
  const addresses = (wanted: string): readonly string[] =>
    (status.addresses ?? []).filter(({ type }) => type === wanted).map(({ address }) => address);
  return {
    ...status.jupyter,
    name: metadata.name,
    index: status.index ?? Number.MAX_SAFE_INTEGER,
    isReady: findCondition(status.conditions, "Ready")?.status === "True",
    meshAddress: addresses("Mesh").find(isIPv4),
    lanAddresses: addresses("Underlay").filter(isCertifiable),
  };
}

export function certifiedAddresses(nodes: readonly DoorNode[]): readonly string[] {
  const addresses = nodes.toSorted(byIndex).flatMap(({ lanAddresses }) => lanAddresses);
  return [...new Set(addresses)].slice(0, MAX_ADDRESSES);
}

/** Readiness decides which nodes are listed but not the order, so the name stays with a node whose kubelet restarts. */
export function chooseAnnouncers(nodes: readonly DoorNode[]): FrontDoorSpec["announcers"] {
  return nodes
    .filter(({ frontDoor }) => frontDoor === "Serving")
    .toSorted((left, right) => Number(right.isReady) - Number(left.isReady) || byIndex(left, right))
    .slice(0, MAX_ANNOUNCERS)
    .toSorted(byIndex)
    .flatMap(({ name, meshAddress: address }) => (address === undefined ? [] : [{ name, address }]));
}

export function frontDoorCondition(nodes: readonly DoorNode[]): FrontDoorCondition {
  const ready = nodes.filter(({ isReady }) => isReady).toSorted(byIndex);
  const serving = ready.filter(({ frontDoor }) => frontDoor === "Serving");
  const announcer = serving.find(({ mdns }) => mdns === "Announcing");
  const problems = ready.flatMap(({ name, message }) =>
    message === undefined ? [] : [`${name}: ${message}`],
  );
  const message = [
    `${serving.length} of ${nodes.length} nodes serve port 443`,
    `${announcer?.name ?? "No node"} announces ${FRONT_DOOR_HOST}`,
    ...problems.slice(0, MAX_PROBLEMS).map((problem) => problem.slice(0, 280)),
  ].join(". ");
  const type = FRONT_DOOR_READY_CONDITION;
  if (serving.length === 0) return { type, status: "False", reason: "NoNodeServing", message };
  return { type, status: "True", reason: problems.length > 0 ? "Degraded" : "Serving", message };
}

function byIndex(left: DoorNode, right: DoorNode): number {
  return left.index - right.index || left.name.localeCompare(right.name);
}
