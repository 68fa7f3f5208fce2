/** Creates the file system, unless a node has one or may have one. */
import { STORAGE_SKIP_WAIT_ANNOTATION } from "@cluster-os/api";
import { compareText, type Rng } from "@cluster-os/std";
import { generateCephKey, generateUuid } from "../keys/index.ts";
import { byPreference, canMount, canStore, hasForeignData, type StorageNode } from "./node.ts";
import type { Observations } from "./observations.ts";
import { listNames, type Decision } from "./placement.ts";
import { recoverLostState } from "./recover.ts";
import type { PlacementState } from "./state.ts";

/** After this long, a node that is up and reports no storage lacks the package. A restored status has expired by then. */
const REPORT_MS = 60_000;

const SKIP_HINT = `If they will not return, delete their ClusterNodes or annotate this resource with ${STORAGE_SKIP_WAIT_ANNOTATION}=true`;

/** For a cluster without a state, or with one whose creation was abandoned. */
export function planCreation(seen: Observations, rng: Rng): Decision {
  const { state, nodes, skipsWait } = seen;
  const recoverFrom: string[] = [];
  for (const fsid of reportedFsids(nodes).filter((fsid) => fsid !== state?.fsid)) {
    const holders = nodes.filter(({ storage }) => storage?.fsid === fsid && storage.monitor !== undefined);
    const reachable = nodes.filter(({ isUp, storage }) => isUp && storage?.fsid === fsid);
    recoverFrom.push(...reachable.map(({ name }) => name));
    const recovered = recoverLostState(seen, fsid);
    if (recovered === "other-cluster") continue;
    if (recovered) return recovered;
    if (skipsWait && !holders.some(({ isUp }) => isUp)) continue;
    const message = `nodes know the file system ${fsid}, so no new one is created; waiting for one of its monitors to return the keys. If they will not return, annotate this resource with ${STORAGE_SKIP_WAIT_ANNOTATION}=true`;
    return { state, recoverFrom, wait: { reason: "Recovering", message } };
  }
  const unknown = skipsWait ? [] : nodes.filter((node) => mayHoldData(node, seen));
  if (unknown.length > 0) {
    const message = `waiting for ${listNames(unknown)} to report whether they hold an earlier file system. ${SKIP_HINT}`;
    return { state, recoverFrom, wait: { reason: "WaitingForNodes", message } };
  }
  const [initialNode] = nodes
    .filter((node) => canStore(node, undefined))
    .filter(canMount)
    .toSorted(byPreference);
  if (!initialNode) {
    const message =
      "no node can store data; one must be up, have the package cluster-os-storage and free disk space, hold no " +
      "other Ceph data, and be allowed by spec.nodeSelector and its own spec.roles";
    return { state, recoverFrom, wait: { reason: "NoStorageNode", message } };
  }
  const peer = { name: initialNode.name, address: initialNode.address };
  const osd = { uuid: generateUuid(rng), key: generateCephKey(rng) };
  return {
    state: {
      version: 1,
      fsid: generateUuid(rng),
      revision: 1,
      founder: initialNode.name,
      monitorKey: generateCephKey(rng),
      monitors: [peer],
      formerMonitors: [],
      members: [{ ...peer, clientKey: generateCephKey(rng), osd, state: "active" }],
    },
    events: [{ type: "Normal", reason: "Creating", note: `creating the file system on ${initialNode.name}` }],
  };
}

/** Whether the initial node will never finish, and nothing is hidden by starting again elsewhere. */
export function isCreationAbandoned(state: PlacementState, seen: Observations): boolean {
  const { founder: name, fsid } = state;
  if (name === undefined) return false;
  if (seen.nodes.some((node) => node.name !== name && node.storage?.fsid === fsid)) return false;
  if (seen.revoked.has(name) || seen.deleted.has(name)) return true;
  const initialNode = seen.node(name);
  if (!initialNode) return seen.hasLasted("missing", name);
  if (initialNode.storage?.cluster?.created && initialNode.storage.fsid === fsid) return false;
  if (initialNode.membership !== "member" || hasForeignData(initialNode, fsid)) return true;
  return seen.hasLasted("down", name) && (initialNode.storage?.fsid === undefined || seen.skipsWait);
}

/** The file systems that nodes hold or mount, the one with the most data-holding nodes first. */
function reportedFsids(nodes: readonly StorageNode[]): readonly string[] {
  const holders = (fsid: string): number => nodes.filter(({ storage }) => storage?.fsid === fsid).length;
  const fsids = nodes.flatMap(({ storage }) => [storage?.fsid ?? [], storage?.desired?.fsid ?? []].flat());
  return [...new Set(fsids)].toSorted(
    (left, right) => holders(right) - holders(left) || compareText(left, right),
  );
}

/** The node's status may come from a restored snapshot that is older than a file system on its disk. */
function mayHoldData(node: StorageNode, seen: Observations): boolean {
  const { name, storage } = node;
  if (node.membership !== "member") return false;
  if (node.isUp)
    return storage ? storage.stale === true : !seen.hasLasted("up", name, seen.timeouts.ms(REPORT_MS));
  // The package may have been installed after the snapshot, however long the node has been off.
  if (!storage && node.hasEverReported) return true;
  return !seen.hasLasted("down", name);
}
