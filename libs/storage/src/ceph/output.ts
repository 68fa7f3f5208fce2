/** The parts of Ceph's JSON output that we read. Each schema is named after its command. */
import { z } from "zod";

export const CephStatus = z.object({
  fsid: z.string(),
  health: z.object({
    checks: z.record(
      z.string(),
      z.object({ severity: z.string(), summary: z.object({ message: z.string() }), muted: z.boolean() }),
    ),
    mutes: z.array(z.object({ code: z.string() })).optional(),
  }),
  election_epoch: z.number().optional(),
  quorum_names: z.array(z.string()),
  pgmap: z.object({
    pgs_by_state: z.array(z.object({ state_name: z.string(), count: z.number() })).default([]),
  }),
  mgrmap: z.object({ available: z.boolean() }),
});
export type CephStatus = z.infer<typeof CephStatus>;

export const MonDump = z.object({
  fsid: z.string(),
  epoch: z.number(),
  mons: z.array(z.object({ name: z.string(), addr: z.string() })),
});
export type MonDump = z.infer<typeof MonDump>;

/** `mon_status` on a monitor's admin socket. The rank is -1 while the monitor is not in its own copy of the map. */
export const MonStatus = z.object({ state: z.string(), rank: z.number(), monmap: MonDump });
export type MonStatus = z.infer<typeof MonStatus>;

/** `status` on an OSD's admin socket. */
export const OsdStatus = z.object({ state: z.string() });

export const OsdDump = z.object({
  fsid: z.string(),
  epoch: z.number(),
  created: z.string(),
  full_ratio: z.number(),
  backfillfull_ratio: z.number(),
  nearfull_ratio: z.number(),
  pools: z.array(
    z.object({
      pool: z.number().optional(),
      pool_name: z.string(),
      size: z.number(),
      min_size: z.number(),
      pg_num_target: z.number(),
    }),
  ),
  /** Placement groups whose OSDs are set explicitly. */
  pg_upmap: z.array(z.object({ pgid: z.string(), osds: z.array(z.number()) })).optional(),
  osds: z.array(
    z.object({
      osd: z.number(),
      uuid: z.string(),
      up: z.number(),
      in: z.number(),
      /** The epoch in which the OSD last started; 0 if it never has. */
      up_from: z.number(),
      state: z.array(z.string()),
    }),
  ),
});
export type OsdDump = z.infer<typeof OsdDump>;

export const OsdTree = z.object({
  nodes: z.array(
    z.object({
      id: z.number(),
      name: z.string(),
      type: z.string(),
      children: z.array(z.number()).default([]),
      /** The usable size of an OSD in TiB. */
      crush_weight: z.number().optional(),
      /** "hdd" or "ssd", as an OSD found its disk when it first started. */
      device_class: z.string().optional(),
    }),
  ),
});
export type OsdTree = z.infer<typeof OsdTree>;

export const FsDump = z.object({
  filesystems: z.array(
    z.object({
      mdsmap: z.object({
        fs_name: z.string(),
        flags_state: z.object({ joinable: z.boolean() }).optional(),
        session_timeout: z.number(),
        session_autoclose: z.number(),
        standby_count_wanted: z.number(),
        info: z.record(z.string(), z.object({ state: z.string(), laggy_since: z.string().optional() })),
      }),
    }),
  ),
});
export type FsDump = z.infer<typeof FsDump>;

export const AuthList = z.object({
  auth_dump: z.array(
    z.object({ entity: z.string(), key: z.string(), caps: z.record(z.string(), z.string()) }),
  ),
});
export type AuthList = z.infer<typeof AuthList>;

export const Df = z.object({
  pools: z.array(
    z.object({ name: z.string(), stats: z.object({ stored: z.number(), max_avail: z.number() }) }),
  ),
});
export type Df = z.infer<typeof Df>;

/** The monitors keep it while an OSD is down. The size is absent until the OSD has started. */
export const OsdMetadata = z.array(z.object({ id: z.number(), bluestore_bdev_size: z.string().optional() }));

/** The figures are 0 for an OSD that has not reported to the current manager. */
export const OsdDf = z.object({
  nodes: z.array(z.object({ id: z.number(), kb: z.number(), kb_used: z.number() })),
});
export type OsdDf = z.infer<typeof OsdDf>;

/** `pg dump pgs_brief`. */
export const PgDump = z.object({
  pg_stats: z
    .array(
      z.object({
        state: z.string(),
        pgid: z.string().optional(),
        up: z.array(z.number()).optional(),
        acting: z.array(z.number()),
      }),
    )
    .default([]),
});
export type PgDump = z.infer<typeof PgDump>;

/** One observation of the whole cluster. It contains keys. */
export interface CephSnapshot {
  readonly status: CephStatus;
  readonly monitors: MonDump;
  readonly osdMap: OsdDump;
  readonly tree: OsdTree;
  readonly filesystems: FsDump;
  readonly auth: AuthList;
  readonly df: Df;
  /** The bytes of each OSD's device, by ID. */
  readonly sizes?: ReadonlyMap<number, number>;
  readonly usage?: OsdDf["nodes"];
  /** The value of DOWN_OUT_SETTING. */
  readonly downOutSeconds?: number;
  /** The revision of the desired state that a leader last acted on; 0 if none has. */
  readonly revision: number;
  /** Empty while no manager responds, as are the two lists of OSD IDs. */
  readonly pgs: PgDump["pg_stats"];
  readonly okToStop: readonly number[];
  readonly safeToDestroy: readonly number[];
}

/** A request in Ceph's JSON command protocol. */
export interface CephCommand {
  readonly arguments: { readonly prefix: string } & Readonly<Record<string, unknown>>;
  /** The command's input file. Keys go here and nowhere else, because Ceph logs the arguments. */
  readonly input?: string;
  readonly toManager?: true;
}

export function cephCommand(prefix: string, rest: Readonly<Record<string, unknown>> = {}): CephCommand {
  return { arguments: { prefix, ...rest } };
}

export function managerCommand(prefix: string, rest: Readonly<Record<string, unknown>> = {}): CephCommand {
  return { ...cephCommand(prefix, rest), toManager: true };
}

/** The IP address in a monitor's "10.0.0.1:3300/0". */
export function addressOfMonitor({ addr }: MonDump["mons"][number]): string {
  return addr.replace(/:.*/, "");
}
