/** How much a set of disks can hold, given that each replica of a file is on a different host. */

export const MAX_REPLICAS = 3;
export const METADATA_PGS = 8;
/** NearFull appears this far below the full ratio. */
export const NEAR_FULL_GAP = 0.1;
const MIN_DATA_PGS = 32;
const PG_REPLICAS_PER_OSD = 64;
/** Ceph takes seconds to notice a full OSD, and an OSD that really fills up crashes. */
const FULL_MARGIN_BYTES = 10 * 2 ** 30;
/** Up to this part of the capacity, no OSD is nearly full. */
const SAFE_LOAD = 0.85;

export interface SizedDisk {
  readonly host: string;
  readonly bytes: number;
}

export function dataPgsFor(osdCount: number): number {
  return Math.max(
    MIN_DATA_PGS,
    2 ** Math.floor(Math.log2((osdCount * PG_REPLICAS_PER_OSD) / MAX_REPLICAS / 2)),
  );
}

export function fullRatioFor(bytes: number): number {
  const percent = Math.floor(100 - (100 * FULL_MARGIN_BYTES) / bytes);
  return Math.min(95, Math.max(70, percent)) / 100;
}

/** The total size of each host's disks, the largest first. */
export function hostSizes(disks: readonly SizedDisk[]): SizedDisk[] {
  return [...Map.groupBy(disks, ({ host }) => host)]
    .map(([host, own]) => ({ host, bytes: totalBytes(own) }))
    .toSorted((left, right) => right.bytes - left.bytes);
}

function totalBytes(disks: readonly SizedDisk[]): number {
  return disks.reduce((sum, { bytes }) => sum + bytes, 0);
}

/** Ceph has one ratio for all OSDs. The smallest host that the copies need sets it, so a further host never lowers it. */
export function clusterFullRatio(disks: readonly SizedDisk[], replicas: number): number {
  return fullRatioFor(hostSizes(disks).slice(0, replicas).at(-1)?.bytes ?? 0);
}

/** The most that any host can use. Beyond that, the other hosts have no room for the other copies. */
export function hostLimit(disks: readonly SizedDisk[], replicas: number): number {
  const hosts = hostSizes(disks);
  const copies = Math.min(replicas, hosts.length);
  return Math.min(...Array.from({ length: copies }, (_, at) => totalBytes(hosts.slice(at)) / (copies - at)));
}

export interface PgQuota<Disk> {
  readonly disk: Disk;
  readonly usableBytes: number;
  readonly pgs: number;
}

/** Divides the copies of `pgCount` placement groups among the disks, so that the first disk fills as late as possible. */
export function pgQuotas<Disk extends SizedDisk>(
  disks: readonly Disk[],
  replicas: number,
  pgCount: number,
): readonly PgQuota<Disk>[] {
  const ratio = clusterFullRatio(disks, replicas);
  const quotas = disks.map((disk) => {
    return { disk, usableBytes: disk.bytes * Math.min(ratio, fullRatioFor(disk.bytes)), pgs: 0 };
  });
  const roomPerPg = ({ usableBytes, pgs }: PgQuota<Disk>): number => usableBytes / (pgs + 1);
  const perHost = new Map<string, number>();
  for (let copy = 0; copy < replicas * pgCount; copy++) {
    const open = quotas.filter(({ disk }) => perHost.get(disk.host) !== pgCount);
    if (open.length === 0) break;
    const best = open.reduce((one, other) => (roomPerPg(other) > roomPerPg(one) ? other : one));
    best.pgs += 1;
    perHost.set(best.disk.host, (perHost.get(best.disk.host) ?? 0) + 1);
  }
  return quotas;
}

/** The space for files once the leader has balanced these disks. 0 if there are fewer hosts than copies. */
export function plannedCapacity(disks: readonly SizedDisk[], replicas: number): number {
  if (replicas < 1 || hostSizes(disks).length < replicas) return 0;
  const pgCount = dataPgsFor(disks.length);
  const used = pgQuotas(disks, replicas, pgCount).filter(({ pgs }) => pgs > 0);
  return Math.min(...used.map(({ usableBytes, pgs }) => (usableBytes * pgCount) / pgs));
}

/** Whether the files take less than the part `load` of these disks' capacity. */
export function dataFits(
  usedBytes: number,
  disks: readonly SizedDisk[],
  replicas: number,
  load: number = SAFE_LOAD,
): boolean {
  return usedBytes < load * plannedCapacity(disks, replicas);
}
