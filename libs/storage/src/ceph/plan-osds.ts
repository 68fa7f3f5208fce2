import type { StorageMember } from "@cluster-os/api";
import { daemonName } from "./entities.ts";
import { isClean } from "./health.ts";
import { isOutgoing, type OsdView } from "./osds.ts";
import { cephCommand, managerCommand, type CephCommand, type CephSnapshot } from "./output.ts";

/** Registers new OSDs, and takes outgoing ones one step further towards their removal. */
export function planOsds(
  ceph: CephSnapshot,
  members: readonly StorageMember[],
  osds: readonly OsdView[],
): CephCommand[] {
  const hasSuccessor = osds.some((osd) => !isOutgoing(osd) && osd.up);
  return [
    ...members.flatMap((member) => register(member, osds)),
    ...osds.filter((osd) => osd.fate === "keep").flatMap(restore),
    ...(hasSuccessor ? osds.filter(isOutgoing).flatMap((osd) => remove(osd, ceph)) : []),
    ...members.flatMap((member) => removeHost(member, ceph)),
  ];
}

function register({ name, state, osd }: StorageMember, osds: readonly OsdView[]): CephCommand[] {
  if (state !== "active" || osd === undefined) return [];
  if (osds.some(({ uuid, node, up }) => uuid === osd.uuid || (node === name && up))) return [];
  return [
    { ...cephCommand("osd new", { uuid: osd.uuid }), input: JSON.stringify({ cephx_secret: osd.key }) },
  ];
}

/** Undoes a removal that was called off. */
function restore(osd: OsdView): CephCommand[] {
  return osd.up && !osd.in ? [cephCommand("osd in", { ids: [String(osd.id)] })] : [];
}

function remove(osd: OsdView, ceph: CephSnapshot): CephCommand[] {
  const ids = [String(osd.id)];
  if (osd.in) return [cephCommand("osd out", { ids })];
  if (!ceph.safeToDestroy.includes(osd.id)) return [];
  // Without `force`, Ceph checks once more that the OSD is safe to destroy.
  if (!osd.up) return [managerCommand("osd purge", { id: osd.id })];
  if (!isClean(ceph)) return [];
  // Ceph purges only an OSD that is down. Marking it down is not enough: the daemon would put itself back into the map.
  return [cephCommand("auth rm", { entity: `osd.${osd.id}` }), cephCommand("osd stop", { ids })];
}

function removeHost({ name, state, osd }: StorageMember, { tree }: CephSnapshot): CephCommand[] {
  const host = tree.nodes.find((node) => node.type === "host" && node.name === daemonName(name));
  const needsNone = state !== "active" || osd === undefined;
  return needsNone && host?.children.length === 0 ? [cephCommand("osd crush rm", { name: host.name })] : [];
}
