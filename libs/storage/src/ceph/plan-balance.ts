/** Spreads the data over disks of any sizes. The weights give every placement group its copies, and the moves use the space. */
import { hostLimit, hostSizes, pgQuotas } from "./capacity.ts";
import { METADATA_POOL } from "./entities.ts";
import { metadataDisks } from "./metadata-disks.ts";
import { isOutgoing, placedOsds, type OsdView, type PlacedOsd } from "./osds.ts";
import { cephCommand, type CephCommand, type CephSnapshot, type OsdDump } from "./output.ts";
import { replicaGoal } from "./plan-pools.ts";
import { dataPoolOf, hasRoomOn, pgsOf, storedBytes } from "./space.ts";

const TIB = 2 ** 40;
/** An OSD sets its first weight with this precision. */
const WEIGHT_STEP = 0.0001;
/** Each command waits for a new OSD map, and the leader does not report meanwhile. */
const MOVES_PER_PASS = 8;

export function planBalance(ceph: CephSnapshot, osds: readonly OsdView[]): CephCommand[] {
  const pool = dataPoolOf(ceph);
  const placed = placedOsds(osds);
  // Without `sizes`, an OSD's size is read from its weight.
  if (pool === undefined || placed.length === 0 || !placed.every(({ id }) => ceph.sizes?.has(id))) return [];
  const replicas = replicaGoal(ceph, osds, pool.size);
  const isAllUp = placed.every(({ up }) => up);
  // Spreading single copies would make the loss of any node fatal.
  const holders = placed.filter(({ host }) => replicas > 1 || host === hostSizes(placed)[0]?.host);
  const weightOf = (id: number): number | undefined =>
    ceph.tree.nodes.find((node) => node.id === id)?.crush_weight;
  const isReplacing = osds.some((osd) => !osd.in && (weightOf(osd.id) ?? 0) > 0);
  if (replicas === 1 && !isReplacing && (!isAllUp || storedBytes(ceph) === undefined)) return [];
  // An earlier release may have stored more than fits with all copies. Adding those would stop every write.
  const mustChange = isReplacing || replicas === 1 || holders.some(({ id }) => weightOf(id) === 0);
  const hasAllCopies = ceph.pgs.length > 0 && ceph.pgs.every(({ acting }) => acting.length >= replicas);
  if (!mustChange && !hasAllCopies && !hasRoomOn(ceph, holders, replicas)) return [];

  const weights = crushWeights(holders, replicas);
  const changes = osds
    .filter((osd) => !osd.in || (isOutgoing(osd) ? placed.some(({ up }) => up) : osd.hasStarted))
    .map(({ id }) => ({ id, weight: weights.get(id) ?? 0 }))
    .filter(({ id, weight }) => differs(weightOf(id) ?? weight, weight))
    .toSorted((left, right) => right.weight - left.weight)
    .map(({ id, weight }) => cephCommand("osd crush reweight", { name: `osd.${id}`, weight }));
  if (changes.length > 0 || !isAllUp) return changes;
  return ceph.osdMap.pools
    .filter(({ size }) => size === replicas)
    .flatMap((one) => planMoves(ceph, one, holders))
    .slice(0, MOVES_PER_PASS);
}

function differs(actual: number, desired: number): boolean {
  return (actual === 0) !== (desired === 0) || Math.abs(actual - desired) > WEIGHT_STEP;
}

/**
 * Each OSD's usable size in TiB. CRUSH draws hosts by weight, and omits a copy after 50 draws of hosts that already have one.
 * With three copies, no host gets more than a third of the total, so that happens once in a billion placements.
 */
function crushWeights(osds: readonly PlacedOsd[], replicas: number): ReadonlyMap<number, number> {
  const limit = hostLimit(osds, replicas);
  const scales = new Map(hostSizes(osds).map(({ host, bytes }) => [host, Math.min(1, limit / bytes)]));
  return new Map(
    osds.map(({ id, host, bytes }) => [id, Math.max(WEIGHT_STEP, (bytes * (scales.get(host) ?? 1)) / TIB)]),
  );
}

interface Group {
  readonly pgid: string | undefined;
  osds: readonly PlacedOsd[];
}

/** Gives each OSD its quota. With so few placement groups, chance alone can give a small disk several times its share. */
function planMoves(
  ceph: CephSnapshot,
  pool: OsdDump["pools"][number],
  osds: readonly PlacedOsd[],
): CephCommand[] {
  // Ceph ignores an entry with an OSD that is out, but does not remove it.
  const obsolete = (ceph.osdMap.pg_upmap ?? [])
    .filter(({ pgid }) => pgid.startsWith(`${pool.pool}.`))
    .filter((entry) => osds.filter(({ id }) => entry.osds.includes(id)).length !== pool.size);
  if (obsolete.length > 0) return obsolete.map(({ pgid }) => cephCommand("osd rm-pg-upmap", { pgid }));
  const groups = pgsOf(ceph, pool).map(({ pgid, up = [] }): Group => {
    // The OSDs' reports lag behind the map.
    const ids = ceph.osdMap.pg_upmap?.find((entry) => entry.pgid === pgid)?.osds ?? up;
    return { pgid, osds: ids.flatMap((id) => osds.filter((osd) => osd.id === id)) };
  });
  const targets = pool.pool_name === METADATA_POOL ? metadataDisks(ceph, pool, osds) : osds;
  if (
    !targets ||
    groups.length !== pool.pg_num_target ||
    groups.some((group) => group.osds.length !== pool.size)
  )
    return [];
  const quotas = new Map(pgQuotas(targets, pool.size, groups.length).map(({ disk, pgs }) => [disk, pgs]));
  const surplus = new Map(
    osds.map((osd) => [
      osd,
      groups.filter((group) => group.osds.includes(osd)).length - (quotas.get(osd) ?? 0),
    ]),
  );
  const surplusOf = (osd: PlacedOsd): number => surplus.get(osd) ?? 0;
  const commands: CephCommand[] = [];
  while (commands.length < MOVES_PER_PASS) {
    const move = nextMove(groups, osds, surplusOf);
    if (move === undefined) break;
    const { group, from, to } = move;
    group.osds = group.osds.map((osd) => (osd === from ? to : osd));
    surplus.set(from, surplusOf(from) - 1).set(to, surplusOf(to) + 1);
    commands.push(cephCommand("osd pg-upmap", { pgid: group.pgid, id: group.osds.map(({ id }) => id) }));
  }
  return commands;
}

interface Move {
  readonly group: Group;
  readonly from: PlacedOsd;
  readonly to: PlacedOsd;
}

function nextMove(
  groups: readonly Group[],
  osds: readonly PlacedOsd[],
  surplusOf: (osd: PlacedOsd) => number,
): Move | undefined {
  const movesTo = (to: PlacedOsd): Move[] =>
    groups.flatMap((group) =>
      group.osds
        .filter((from) => from !== to && group.osds.every((osd) => osd === from || osd.host !== to.host))
        .map((from) => ({ group, from, to })),
    );
  const relieves = ({ from }: Move): boolean => surplusOf(from) > 0;
  const moves = osds.filter((osd) => surplusOf(osd) < 0).flatMap(movesTo);
  // If the host with room already has every group of the overloaded OSDs, a third OSD makes room for the next move.
  return moves.find(relieves) ?? moves.find(({ from }) => movesTo(from).some(relieves));
}
