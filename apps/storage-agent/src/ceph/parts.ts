/** Puts together the loops that run once the node has its desired state and its mesh address. */
import { clientEntity, monitorEntities } from "@cluster-os/storage";
import { makeDirectory } from "../drivers/files.ts";
import { MountKeeper } from "../mount/keeper.ts";
import { LockRecovery } from "../mount/lost-locks.ts";
import { watchOpenFiles } from "../mount/open-files.ts";
import { prepareNode, writeConfiguration } from "./configuration.ts";
import { Leader } from "./leader.ts";
import { Monitor } from "./monitor.ts";
import { BUSY_MS, IDLE_MS, type CephNode } from "./node.ts";
import { Osd } from "./osd.ts";

/** When storage is disabled, the daemons outlast the mounts by this much, so that all nodes can flush. */
const DISABLE_GRACE_MS = 45_000;
/** The quota mount outlasts an election. */
const ADMIN_GRACE_MS = 30_000;

export interface CephOptions {
  readonly mountPoint: string;
  /** An upper limit for the OSD's file. */
  readonly limitBytes: number | undefined;
  beforeUnmount(): Promise<void>;
}

export interface CephParts {
  readonly monitor: Monitor;
  readonly osd: Osd;
  readonly leader: Leader;
  readonly mount: MountKeeper;
  adminRoot(): string | undefined;
  configure(): Promise<void>;
  /** Each resolves to the pause before its next round. */
  readonly rounds: Readonly<Record<string, () => Promise<number>>>;
}

export async function openCeph(node: CephNode, options: CephOptions): Promise<CephParts> {
  const { clock, roots } = node;
  const { name } = node.desired().node;
  const monitor = new Monitor(node);
  const osd = new Osd(node, options.limitBytes);
  const leader = new Leader(node, () => monitor.isLeader());
  const monitorAddresses = (): string[] => monitor.addresses();
  const mount = new MountKeeper(node, {
    target: { name: "shared", path: options.mountPoint, entity: clientEntity(name).name },
    monitorAddresses,
    beforeUnmount: () => options.beforeUnmount(),
  });
  const locks = new LockRecovery(node);
  const adminPath = `${roots.run}/admin/root`;
  const admin = new MountKeeper(node, {
    target: { name: "admin", path: adminPath, entity: monitorEntities(name).quota.name },
    monitorAddresses,
    beforeUnmount: async () => {},
  });
  const configure = (): Promise<void> => writeConfiguration(node, monitorAddresses());
  await prepareNode(node);
  await makeDirectory(`${roots.run}/admin`, 0o700);
  await configure();

  const isDisabled = (): boolean => node.desired().disabled === true;
  let enabledAt = clock.now();
  const unlessDisabled = async (part: Monitor | Osd): Promise<number> => {
    if (!isDisabled()) {
      enabledAt = clock.now();
      return part.round();
    }
    if (clock.now() - enabledAt >= DISABLE_GRACE_MS) await part.stop();
    return IDLE_MS;
  };
  let ledAt = clock.now();
  return {
    monitor,
    osd,
    leader,
    mount,
    configure,
    adminRoot: () => (monitor.isLeader() && admin.status()?.state === "Mounted" ? adminPath : undefined),
    rounds: {
      monitor: () => unlessDisabled(monitor),
      osd: () => unlessDisabled(osd),
      leader: async () => (isDisabled() ? IDLE_MS : leader.round()),
      mount: async () => {
        if (!isDisabled()) return mount.round();
        await mount.release("shared storage is disabled");
        return IDLE_MS;
      },
      "open-files": async () =>
        mount.status()?.state === "Mounted" ? watchOpenFiles(node, options.mountPoint) : BUSY_MS,
      "lost-locks": async () => {
        const status = mount.status();
        return status?.state === "Mounted" && status.client === "fuse" ? locks.round() : IDLE_MS;
      },
      "admin-mount": async () => {
        if (monitor.isLeader() && !isDisabled()) {
          ledAt = clock.now();
          return mount.status()?.state === "Mounted" ? admin.round() : BUSY_MS / 2;
        }
        if (isDisabled() || clock.now() - ledAt >= ADMIN_GRACE_MS)
          await admin.release("this node does not lead");
        return 2 * BUSY_MS;
      },
    },
  };
}
