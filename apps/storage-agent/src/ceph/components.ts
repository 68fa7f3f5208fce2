/** Puts together the loops that run once the node has its desired state and its mesh address. */
import { directoryChanged } from "@cluster-os/host";
import { distinct, type Trigger } from "@cluster-os/reconcile";
import { RESYNC_MS, type LoopSpec } from "@cluster-os/reconcile/drivers";
import { clientEntity, clustersDirectory, monitorEntities } from "@cluster-os/storage";
import { makeDirectory } from "../drivers/files.ts";
import { MountReconciler } from "../mount/reconciler.ts";
import { LockRecovery } from "../mount/lost-locks.ts";
import { watchOpenFiles } from "../mount/open-files.ts";
import { AddedDisks } from "./added-disks.ts";
import { followTakeover, readLostOsd, type TakeoverActions } from "../takeover/follow.ts";
import { prepareNode, writeConfiguration } from "./configuration.ts";
import { unitOf } from "./daemon.ts";
import { discardMarked } from "./discard.ts";
import { DiskMonitor, type WatchedOsd } from "./disk-monitor.ts";
import { diskLayout, disksDirectory } from "./disk-store.ts";
import { Evictions } from "./evictions.ts";
import { Leader } from "./leader.ts";
import { Monitor } from "./monitor.ts";
import { IDLE_MS, type CephNode } from "./node.ts";
import { Osd } from "./osd.ts";
import { Snapshots } from "./snapshots.ts";
import { Tuning } from "./tuning.ts";
import { Upgrade } from "./upgrade.ts";

/** When storage is disabled, the daemons outlast the mounts by this much, so that all nodes can flush. */
const DISABLE_GRACE_MS = 45_000;
/** The quota mount outlasts an election. */
const ADMIN_GRACE_MS = 30_000;

export interface CephOptions {
  readonly mountPoint: string;
  /** An upper limit for the OSD's file. */
  readonly limitBytes: number | undefined;
  /** Fires when anything in the agent's memory may have changed. */
  readonly changed: Trigger;
  beforeUnmount(): Promise<void>;
}

export interface CephComponents {
  readonly monitor: Monitor;
  readonly osd: Osd;
  readonly disks: AddedDisks;
  readonly diskMonitor: DiskMonitor;
  readonly leader: Leader;
  readonly upgrade: Upgrade;
  readonly mount: MountReconciler;
  adminRoot(): string | undefined;
  configure(): Promise<void>;
  readonly loops: readonly LoopSpec[];
  /** A loop whose pass lasts for as long as nothing happens, and that has no status. */
  readonly openFiles: LoopSpec;
}

export async function openCeph(node: CephNode, options: CephOptions): Promise<CephComponents> {
  const { clock, host, roots, timeouts } = node;
  const { name } = node.desired().node;
  const monitor = new Monitor(node);
  const osd = new Osd(node, options.limitBytes);
  const disks = new AddedDisks(node);
  const isDisabled = (): boolean => node.desired().disabled === true;
  const isLeading = (): boolean => monitor.isLeader() && !isDisabled();
  const leader = new Leader(node, isLeading);
  const monitorAddresses = (): string[] => monitor.addresses();
  const mount = new MountReconciler(node, {
    target: { name: "shared", path: options.mountPoint, entity: clientEntity(name).name },
    monitorAddresses,
    beforeUnmount: () => options.beforeUnmount(),
  });
  const locks = new LockRecovery(node);
  const adminPath = `${roots.run}/admin/root`;
  const admin = new MountReconciler(node, {
    target: { name: "admin", path: adminPath, entity: monitorEntities(name).quota.name },
    monitorAddresses,
    beforeUnmount: async () => {},
  });
  const configure = (): Promise<void> => writeConfiguration(node, monitorAddresses());
  await prepareNode(node);
  await makeDirectory(`${roots.run}/admin`, 0o700);
  await configure();

  let disabledAt: number | undefined;
  const unlessDisabled = async (component: Monitor | Osd | AddedDisks): Promise<number> => {
    if (!isDisabled()) {
      disabledAt = undefined;
      if (component === monitor || (await readLostOsd(node)) === undefined) return component.reconcile();
      await component.stop();
      return RESYNC_MS;
    }
    disabledAt ??= clock.now();
    const remainingMs = disabledAt + timeouts.ms(DISABLE_GRACE_MS) - clock.now();
    if (remainingMs > 0) return remainingMs;
    await component.stop();
    return RESYNC_MS;
  };

  const isMounted = (): boolean => mount.status()?.state === "Mounted";
  const usesFuse = (): boolean => isMounted() && mount.status()?.client === "fuse";
  let ledAt = clock.now();
  const reconcileAdminMount = async (): Promise<number> => {
    if (isLeading()) {
      ledAt = clock.now();
      return isMounted() ? admin.reconcile() : IDLE_MS;
    }
    const remainingMs = ledAt + timeouts.ms(ADMIN_GRACE_MS) - clock.now();
    if (remainingMs > 0 && !isDisabled()) return remainingMs;
    await admin.release("this node does not lead");
    return RESYNC_MS;
  };

  const snapshots = new Snapshots(
    node,
    () => (isMounted() ? leader.report() : undefined),
    () => leader.canTrim(),
  );
  const diskMonitor = new DiskMonitor(node);
  const tuning = new Tuning(node);
  const localOsds = (): WatchedOsd[] =>
    [
      { layout: node.layout, state: osd.state() },
      ...Object.entries(disks.states()).map(([uuid, state]) => ({
        layout: diskLayout(node.layout, uuid),
        state,
      })),
    ]
      .filter(({ state }) => state !== "Stopped")
      .map(({ layout, state }) => ({
        directory: layout.data("osd"),
        socket: layout.socket("osd"),
        isUp: state === "Up",
      }));
  const evictions = new Evictions(node, options.mountPoint);
  const mayEvict = (): boolean => isMounted() && monitor.state() === "InQuorum";
  const upgrade = new Upgrade(node);
  const takeover: TakeoverActions = {
    stopMonitor: () => monitor.stop(),
    abortMounts: async () => {
      for (const one of [admin, mount]) await one.abort("the file system was recovered");
    },
  };

  const when = (select: () => unknown): Trigger => distinct(options.changed, select);
  const desiredChanged = when(() => node.desired());
  return {
    monitor,
    osd,
    disks,
    diskMonitor,
    leader,
    upgrade,
    mount,
    configure,
    adminRoot: () => (monitor.isLeader() && admin.status()?.state === "Mounted" ? adminPath : undefined),
    loops: [
      {
        name: "monitor",
        triggers: [desiredChanged, host.units.changed(unitOf("mon"), unitOf("mgr"), unitOf("mds"))],
        round: () => followTakeover(node, takeover).then(() => unlessDisabled(monitor)),
      },
      {
        name: "osd",
        triggers: [desiredChanged, host.units.changed(unitOf("osd"))],
        round: () => unlessDisabled(osd),
      },
      {
        name: "disks",
        triggers: [desiredChanged, directoryChanged(disksDirectory(roots), (file) => file.endsWith(".json"))],
        round: () => unlessDisabled(disks),
      },
      { name: "disk-monitor", triggers: [], round: () => diskMonitor.reconcile(localOsds()) },
      { name: "tuning", triggers: [], round: () => tuning.apply(localOsds().filter(({ isUp }) => isUp)) },
      {
        name: "discard",
        triggers: [directoryChanged(clustersDirectory(roots))],
        round: () => discardMarked(node, isMounted()),
      },
      {
        name: "upgrade",
        triggers: [when(() => node.desired().restart), host.packages.changed],
        round: () => upgrade.reconcile(),
      },
      { name: "snapshots", triggers: [when(() => snapshots.inputs())], round: () => snapshots.reconcile() },
      { name: "leader", triggers: [desiredChanged, when(isLeading)], round: () => leader.reconcile() },
      {
        name: "evictions",
        triggers: [when(mayEvict)],
        round: async () => (mayEvict() ? evictions.reconcile() : RESYNC_MS),
      },
      {
        name: "mount",
        triggers: [desiredChanged, host.probe.mountsChanged(options.mountPoint)],
        round: () => (isDisabled() ? mount.release("shared storage is disabled") : mount.reconcile()),
      },
      {
        name: "lost-locks",
        triggers: [when(usesFuse)],
        round: async () => (usesFuse() ? locks.reconcile() : RESYNC_MS),
      },
      {
        name: "admin-mount",
        triggers: [when(() => [isLeading(), isDisabled(), isMounted()]), host.probe.mountsChanged(adminPath)],
        round: reconcileAdminMount,
      },
    ],
    openFiles: {
      name: "open-files",
      triggers: [when(isMounted)],
      round: async () => (isMounted() ? watchOpenFiles(node, options.mountPoint) : RESYNC_MS),
    },
  };
}
