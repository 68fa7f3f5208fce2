/** `cluster-os recover --storage` on this node. It shows the plan, leaves a request for the agent, and follows the progress. */
import { STORAGE_TAKEOVER_ANNOTATION, StorageNodeStatus } from "@cluster-os/api";
import { delay, pathExists } from "@cluster-os/std/drivers";
import {
  CephStatus,
  FsDump,
  isAvailable,
  MonStatus,
  OsdDump,
  planTakeover,
  type OsdRecord,
  type TakeoverPlan,
} from "@cluster-os/storage";
import { controlUnit } from "../ceph/daemon.ts";
import { BUSY_MS, clientLogin, withCeph, type CephNode } from "../ceph/node.ts";
import { readOsdRecord, writeOsdRecord } from "../ceph/osd-store.ts";
import { query } from "../ceph/queries.ts";
import { readJson } from "../drivers/files.ts";
import { CephConnectError } from "../host.ts";
import { readLostOsd } from "./follow.ts";
import { isPending, readRequest, writeRequest } from "./prepare.ts";

const AGENT_UNIT = "cluster-os-storage.service";
const WAIT_MS = 10 * 60_000;

export interface RecoverOptions {
  readonly isConfirmed: boolean;
  /** The nodes that respond on the mesh. */
  readonly alive: readonly string[];
  readonly print: (line: string) => void;
}

/** Throws an error that explains why the files cannot be recovered. */
export async function recoverStorage(node: CephNode, options: RecoverOptions): Promise<void> {
  const { print, isConfirmed, alive } = options;
  const desired = node.desired();
  const service = await queryService(node);
  const lostOsd = await readLostOsd(node);
  if (lostOsd) return eraseLostOsd(node, lostOsd, service === "available", options);
  if (service === "available")
    return print("The shared file system is available, so there is nothing to recover.");
  const earlier = await readRequest(node);
  if (earlier && (isPending(earlier, desired) || (earlier.id === desired.takeover?.id && isAlone(node)))) {
    print(`The recovery on this node has started${isConfirmed ? "." : "; to follow it, add --yes"}`);
    return isConfirmed ? executeTakeover(node, print) : undefined;
  }
  if (service !== "no-quorum")
    throw new Error(
      "Ceph's monitors have a quorum. Power on the storage nodes that are down, or delete their ClusterNodes if they are lost",
    );
  const hasOsd = (await readOsdRecord(node.layout))?.phase === "Ready";
  const plan = planTakeover({ desired, alive, hasOsd, monitorMap: await readMonitorMap(node) });
  if ("refusal" in plan) throw new Error(plan.refusal);
  for (const line of describePlan(node, plan)) print(line);
  if (!isConfirmed) return print("If you can bring those nodes back, do that instead. To recover, add --yes");
  const id = Math.max(Math.floor(node.clock.wallTime() / 1000), (desired.takeover?.id ?? 0) + 1);
  await writeRequest(node, { id, ...plan });
  await executeTakeover(node, print);
  if (desired.monitorKey !== undefined) return;
  print("Other nodes get the files once you have run this on a server:");
  print(
    `  cluster-os kubectl annotate --overwrite sharedfilesystem default ${STORAGE_TAKEOVER_ANNOTATION}=${desired.node.name}/${id}`,
  );
}

function isAlone(node: CephNode): boolean {
  const { monitors, node: self } = node.desired();
  return monitors.every(({ name }) => name === self.name);
}

function describePlan({ layout }: CephNode, { isRebuilt, lost }: TakeoverPlan): readonly string[] {
  return [
    "Ceph's monitors have no quorum, so /home, /shared and volumes are down. The plan:",
    "  1. Check that the surviving disks have a copy of every file, and stop if not.",
    isRebuilt
      ? "  2. Rebuild the monitor from this node's data. Files that are open now must be opened again."
      : `  2. Make this node the only monitor. Its previous store is kept in ${layout.cluster}.`,
    `  3. Give up the copies on ${lost.join(" and ") || "other nodes"}. A node that returns keeps its copy, unused, until you erase it.`,
    "Whatever was written while this node was off or cut off will be missing.",
  ];
}

async function queryService(node: CephNode): Promise<"available" | "unavailable" | "no-quorum"> {
  try {
    return await withCeph(node, clientLogin(node), async (send) => {
      // Until the lost OSDs are gone, the monitor repeats what it knew before the loss.
      const { osds } = await query(send, "osd dump", OsdDump);
      if (osds.some(({ uuid }) => node.desired().takeover?.lostOsds.includes(uuid))) return "unavailable";
      const status = await query(send, "status", CephStatus);
      return isAvailable(status, await query(send, "fs dump", FsDump)) ? "available" : "unavailable";
    });
  } catch (error) {
    if (!(error instanceof CephConnectError)) throw error;
    return error.isDenied ? "unavailable" : "no-quorum";
  }
}

async function readMonitorMap(node: CephNode): Promise<readonly string[] | undefined> {
  const { layout, host, timeouts } = node;
  if (!(await pathExists(layout.data("mon")))) return undefined;
  const status = MonStatus.safeParse(
    await host.queryDaemon(layout.socket("mon"), "mon_status", timeouts.ms(5_000)),
  ).data;
  if (status?.rank === -1) return undefined;
  return (status?.monmap.mons ?? node.desired().monitors).map(({ name }) => name);
}

async function executeTakeover(node: CephNode, print: RecoverOptions["print"]): Promise<void> {
  const { clock, timeouts, roots } = node;
  await controlUnit(node, "restart", AGENT_UNIT);
  print("The recovery continues if this command is interrupted or the node reboots.");
  const deadline = clock.now() + timeouts.ms(WAIT_MS);
  let shown: string | undefined;
  for (;;) {
    await delay(BUSY_MS);
    const { error, lost = [] } = (await readRequest(node)) ?? {};
    if (error !== undefined) throw new Error(`${error}. Nothing was changed`);
    const report = await readJson(`${roots.run}/report.json`, StorageNodeStatus);
    const step = waitingFor(report, lost);
    if (step === undefined) break;
    if (step !== shown) print(`waiting for ${(shown = step)}`);
    if (clock.now() > deadline) {
      const causes = [report?.message ?? [], report?.cluster?.messages ?? []].flat();
      throw new Error(
        [
          `still waiting for ${step}`,
          ...causes,
          "see `journalctl -u 'cluster-os-ceph-*' -u cluster-os-storage`",
        ].join("; "),
      );
    }
  }
  print(
    "The files are back and writable, but have fewer copies. Back them up, and add nodes: Ceph copies the files to them.",
  );
}

function waitingFor(report: StorageNodeStatus | undefined, lost: readonly string[]): string | undefined {
  if (!report?.cluster) return "the new monitor";
  const { cluster, mount } = report;
  if (!cluster.available || cluster.osds.some(({ node }) => lost.includes(node)))
    return "Ceph to serve the files";
  return mount.state === "Mounted" ? undefined : "this node's mount";
}

async function eraseLostOsd(
  node: CephNode,
  record: OsdRecord,
  isServed: boolean,
  { isConfirmed, print }: RecoverOptions,
): Promise<void> {
  print("The files were recovered without this node. It keeps its copy from before, and stores nothing new.");
  if (!isServed)
    throw new Error(
      "the recovered file system is not available, so this copy is kept; bring back the nodes that store it",
    );
  if (!isConfirmed)
    return print(
      "Check that no recent file is missing. To ERASE the old copy and store files here again, add --yes",
    );
  await writeOsdRecord(node.layout, { ...record, phase: "Purged" });
  await controlUnit(node, "restart", AGENT_UNIT);
  print("The old copy is being erased. This node can then store files again.");
}
