import type { StorageMember } from "@cluster-os/api";
import { daemonName } from "./entities.ts";
import type { CephSnapshot } from "./output.ts";

/**
 * - keep: its node is active.
 * - replace: its node is dead or has lost it, or it has no key and cannot start again. Its replicas are rebuilt elsewhere.
 * - retire: its node leaves or is revoked. The cluster may keep fewer replicas afterwards.
 * - ignore: its node is not among the members.
 */
export type OsdDisposition = "keep" | "replace" | "retire" | "ignore";

export interface OsdView {
  readonly id: number;
  readonly uuid: string;
  readonly node: string | undefined;
  readonly up: boolean;
  readonly in: boolean;
  readonly hasStarted: boolean;
  readonly bytes: number;
  readonly fate: OsdDisposition;
}

/** Joins Ceph's OSDs with the members: by UUID, or else by the host under which the OSD placed itself. */
export function viewOsds(
  { osdMap, tree, auth }: Pick<CephSnapshot, "osdMap" | "tree" | "auth">,
  members: readonly StorageMember[],
): OsdView[] {
  return osdMap.osds.map(({ osd: id, uuid, ...osd }) => {
    const host = tree.nodes.find((node) => node.type === "host" && node.children.includes(id))?.name;
    const member =
      members.find((candidate) => candidate.osd?.uuid === uuid) ??
      members.find((candidate) => daemonName(candidate.name) === host);
    const up = osd.up === 1;
    const fate = dispositionOf(member, uuid, up);
    const hasKey = auth.auth_dump.some(({ entity }) => entity === `osd.${id}`);
    return {
      id,
      uuid,
      node: member?.name ?? host?.slice(daemonName("").length),
      up,
      in: osd.in === 1,
      hasStarted: osd.up_from > 0,
      bytes: (tree.nodes.find((node) => node.id === id)?.crush_weight ?? 0) * 2 ** 40,
      fate: hasKey || fate === "retire" ? fate : "replace",
    };
  });
}

function dispositionOf(member: StorageMember | undefined, uuid: string, up: boolean): OsdDisposition {
  if (member === undefined) return "ignore";
  if (member.state === "dead") return "replace";
  if (member.state !== "active") return "retire";
  return member.osd !== undefined && member.osd.uuid !== uuid && !up ? "replace" : "keep";
}

export function isOutgoing({ fate }: OsdView): boolean {
  return fate === "replace" || fate === "retire";
}
