/** The recorded cluster with other disks. It applies the leader's commands to its own maps. */
import type { StorageMember } from "@cluster-os/api";
import { clusterFullRatio, dataPgsFor, planCeph, reportCluster } from "../../src/ceph/index.ts";
import { desired, healthy, member, withPools, type Snapshot } from "./cluster.ts";

export const GIB = 2 ** 30;
const OPTIONS = { patience: 1, monitorsUnchangedForMs: 0, outdatedForMs: 0 };

export class SizedCluster {
  readonly ceph: Snapshot;
  readonly members: StorageMember[];
  readonly disks: { id: number; uuid: string; host: string; bytes: number }[];
  readonly pgCount: number;

  /** `hosts` has the GiB of each host's disks. The weights start equal to the sizes, and the data on the first hosts. */
  constructor(hosts: readonly (readonly number[])[], size = Math.min(3, hosts.length)) {
    const disks = hosts
      .flatMap((own, at) => own.map((gib) => ({ host: `n${at + 1}`, bytes: gib * GIB })))
      .map((disk, id) => ({ ...disk, id, uuid: `osd-${id}` }));
    const byHost = [...Map.groupBy(disks, ({ host }) => host).values()];
    this.disks = disks;
    this.members = byHost.map(([first, ...added], at) => ({
      ...member(at + 1),
      osd: { ...member(1).osd!, uuid: first!.uuid },
      disks: added.map(({ uuid }) => ({ uuid, state: "active" })),
    }));
    this.pgCount = dataPgsFor(disks.length);
    const ceph = (this.ceph = withPools(healthy(), { size, pg_num_target: this.pgCount }));
    ceph.osdMap.osds = disks.map(({ id, uuid }) => ({ ...ceph.osdMap.osds[0]!, osd: id, uuid }));
    ceph.osdMap.full_ratio = clusterFullRatio(byHost.slice(0, size).flat(), size);
    ceph.auth.auth_dump.push(...disks.map(({ id }) => ({ entity: `osd.${id}`, key: "", caps: {} })));
    ceph.sizes = new Map(disks.map(({ id, bytes }) => [id, bytes]));
    ceph.tree.nodes = disks.map(({ id, bytes }) => {
      return { id, name: `osd.${id}`, type: "osd", children: [], crush_weight: bytes / 2 ** 40 };
    });
    const first = byHost.slice(0, size).map((own) => own[0]!.id);
    this.place(() => first).fill(0);
  }

  /** Sets the OSDs of each placement group of the data pool. */
  place(osdsOf: (index: number) => number[]): this {
    this.ceph.pgs = Array.from({ length: this.pgCount }, (_, at) => {
      return { pgid: `2.${at}`, state: "active+clean", up: osdsOf(at), acting: osdsOf(at) };
    });
    return this;
  }

  fill(gib: number): this {
    const { ceph } = this;
    ceph.df.pools = [{ name: "home.data", stats: { stored: gib * GIB, max_avail: 0 } }];
    ceph.usage = this.disks.map(({ id, bytes }) => {
      const share = ceph.pgs.filter(({ acting }) => acting.includes(id)).length / this.pgCount;
      return { id, kb: bytes / 1024, kb_used: (gib * GIB * share) / 1024 };
    });
    return this;
  }

  changeOsd(id: number, change: { up?: number; in?: number }): this {
    Object.assign(this.ceph.osdMap.osds[id]!, change);
    return this;
  }

  weightOf(id: number): number {
    return this.ceph.tree.nodes[id]!.crush_weight!;
  }

  /** The planned commands that match `only`, as lines. */
  plan(only: RegExp): string[] {
    return planCeph(this.ceph, desired(this.members), OPTIONS)
      .map((command) => Object.values(command.arguments).join(" "))
      .filter((line) => only.test(line));
  }

  reweight(): this {
    for (const line of this.plan(/reweight/)) {
      const [, id, weight] = /osd\.(\d+) (\S+)/.exec(line)!;
      this.ceph.tree.nodes[Number(id)]!.crush_weight = Number(weight);
    }
    for (const line of this.plan(/set-full/)) this.ceph.osdMap.full_ratio = Number(line.split(" ")[2]);
    return this;
  }

  balance(): this {
    for (let pass = 0; pass < 100; pass++) {
      const moves = this.plan(/^osd pg-upmap/).map((line) => line.split(" "));
      if (moves.length === 0) return this;
      for (const [, , pgid, ids] of moves) {
        const pg = this.ceph.pgs.find((one) => one.pgid === pgid)!;
        pg.up = pg.acting = ids!.split(",").map(Number);
      }
    }
    throw new Error("the moves do not end");
  }

  capacity(): number {
    return reportCluster(this.ceph, desired(this.members), "").capacityBytes;
  }
}
