import {
  findCondition,
  RETIRING_LABEL,
  storageBytes,
  wantsRole,
  type ClusterNodeObject,
  type StorageNodeStatus,
  StoragePeer,
} from "@cluster-os/api";
import { compareText } from "@cluster-os/std";
import { MIN_OSD_BYTES } from "../ceph/local-osd.ts";

const GIB = 2 ** 30;
/** Nodes with less memory can hardly spare STORAGE_MEMORY_MIB, and store data only to reach three replicas. */
const SMALL_MEMORY_BYTES = 6 * GIB;

/** What placement needs to know of a ClusterNode. */
export interface StorageNode {
  readonly name: string;
  readonly address: string | undefined;
  readonly membership: "member" | "left" | "deleted";
  /** node-agent renews its Lease, so `storage` is current. */
  readonly isUp: boolean;
  /** The whole cluster has just started, and this node may still be switched on. */
  readonly isAwaited?: boolean;
  readonly hasEverReported: boolean;
  readonly isServer: boolean;
  readonly memoryBytes: number;
  /** Its `spec.roles` and the node selector allow it to store data. */
  readonly isSelected: boolean;
  readonly hasOnlyWifi?: boolean;
  /** `cluster-os drain` has been run for it, and `uncordon` has not. */
  readonly isDrained?: boolean;
  /** It runs version 0.1, which does not know `cluster-os recover --storage`. */
  readonly ignoresTakeover?: boolean;
  readonly storage: StorageNodeStatus | undefined;
}

/** Returns undefined for a node that has not been admitted. */
export function storageNodeOf(
  node: ClusterNodeObject,
  nodeSelector: Readonly<Record<string, string>> = {},
): StorageNode | undefined {
  const { metadata, spec, status } = node;
  const member = findCondition(status?.conditions, "Member");
  const absence = member?.status === "False" ? member.reason : undefined;
  if (absence === "Pending" || absence === "NotAdmitted") return undefined;
  const isServer = status?.roles?.includes("server") ?? false;
  const ready = findCondition(status?.conditions, "Ready")?.status ?? "Unknown";
  const isUp = ready !== "Unknown" && absence === undefined;
  // The deletion of a running control-plane node is blocked, and the node keeps working.
  const isDeleted = metadata.deletionTimestamp !== undefined && !(isServer && isUp);
  const hasLabels = Object.entries(nodeSelector).every(([name, value]) => spec?.labels?.[name] === value);
  return {
    name: metadata.name,
    address: status?.addresses?.find(({ type }) => type === "Mesh")?.address,
    membership: isDeleted ? "deleted" : absence === undefined ? "member" : "left",
    isUp,
    ...(member?.reason === "Awaited" && { isAwaited: true }),
    hasEverReported: status?.versions !== undefined,
    isServer,
    memoryBytes: storageBytes(status?.capabilities?.memory ?? "") ?? 0,
    isSelected: wantsRole(node, "storage") && hasLabels,
    hasOnlyWifi: hasOnlyWifi(node),
    isDrained: metadata.labels?.[RETIRING_LABEL] !== undefined && spec?.unschedulable === true,
    ignoresTakeover: ignoresTakeover(node),
    storage: status?.storage,
  };
}

function ignoresTakeover({ status }: ClusterNodeObject): boolean {
  return status?.versions?.clusterOs?.startsWith("0.1.") === true;
}

/** Linux names WiFi interfaces wl*, and reports a wired one's speed while its cable is connected. */
function hasOnlyWifi({ status }: ClusterNodeObject): boolean {
  const links = status?.capabilities?.links ?? [];
  const wired = links.filter(({ name }) => !name.startsWith("wl"));
  return wired.length < links.length && wired.every(({ speedMbps }) => speedMbps === undefined);
}

/** Whether the node is a member with the storage package and a valid address, and so gets a client key. */
export function canMount(node: StorageNode): node is StorageNode & StoragePeer {
  return node.membership === "member" && node.storage !== undefined && isIPv4(node.address);
}

export function hasForeignData(node: StorageNode, fsid: string | undefined): boolean {
  return node.storage?.fsid !== undefined && node.storage.fsid !== fsid;
}

export function lacksSpace({ storage }: StorageNode): boolean {
  return storage?.osd === undefined && (storage?.availableBytes ?? Infinity) < MIN_OSD_BYTES;
}

/** Whether the node can be given an OSD of the Ceph cluster `fsid` now. */
export function canStore(node: StorageNode, fsid: string | undefined): boolean {
  const isWorking = node.isUp && node.storage?.stale !== true;
  return canMount(node) && isWorking && node.isSelected && !hasForeignData(node, fsid) && !lacksSpace(node);
}

export function isSmall(node: StorageNode): boolean {
  return node.memoryBytes < SMALL_MEMORY_BYTES;
}

/** Best first: WiFi nodes and small nodes last, then control-plane nodes, more memory, and more disk space. */
export function byPreference(left: StorageNode, right: StorageNode): number {
  const gibibytes = (bytes = 0): number => Math.round(bytes / GIB);
  return (
    Number(left.hasOnlyWifi ?? false) - Number(right.hasOnlyWifi ?? false) ||
    Number(isSmall(left)) - Number(isSmall(right)) ||
    Number(right.isServer) - Number(left.isServer) ||
    gibibytes(right.memoryBytes) - gibibytes(left.memoryBytes) ||
    gibibytes(right.storage?.availableBytes) - gibibytes(left.storage?.availableBytes) ||
    compareText(left.name, right.name)
  );
}

/** One invalid address would make the desired state of every monitor invalid. */
function isIPv4(address: string | undefined): boolean {
  return StoragePeer.shape.address.safeParse(address).success;
}
