/** Creates a monitor's store and its keys, and archives the store. A store appears by one rename, so it is whole or absent. */
import { rename, rm } from "node:fs/promises";
import { pathExists, readTextIfExists, writeFileAtomic, writeFileIfChanged } from "@cluster-os/std/drivers";
import {
  cephCommand,
  keyOfKeyring,
  MONITOR_ENTITY,
  MONITOR_PORT,
  monitorEntities,
  renderKeyring,
  type CephEntity,
} from "@cluster-os/storage";
import { makeDirectory } from "../drivers/files.ts";
import { clustersWithData } from "./local-data.ts";
import { handOver, loginAs, runLocal, withCeph, type CephNode } from "./node.ts";
import { sendOrThrow } from "./queries.ts";

const SECRET = { mode: 0o600 };

export async function writeMonitorKeyring({ layout }: CephNode, key: string): Promise<void> {
  await writeFileIfChanged(layout.keyring(MONITOR_ENTITY.name), renderKeyring(MONITOR_ENTITY, key), SECRET);
}

/** Copies the store's `mon.` key to where node-agent can hand it back to an operator that has lost it. */
export async function publishMonitorKey(node: CephNode): Promise<void> {
  const key = keyOfKeyring((await readTextIfExists(`${node.layout.data("mon")}/keyring`)) ?? "");
  if (key === undefined) throw new Error(`${node.layout.data("mon")}/keyring is missing or has no key`);
  await writeMonitorKeyring(node, key);
  await writeFileIfChanged(`${node.roots.state}/monitor.key`, key, SECRET);
}

/** Creates a new Ceph cluster whose only monitor is this node. */
export async function createCluster(node: CephNode): Promise<void> {
  const { fsid, node: self } = node.desired();
  const [existing] = await clustersWithData(node.roots);
  if (existing !== undefined || (await pathExists(`${node.layout.data("mon")}.removed`)))
    throw new Error(
      `refusing to create a Ceph cluster: this node has data of cluster ${existing ?? fsid} in ${node.roots.state}/ceph. ` +
        "If you do not need it, delete that directory",
    );
  const map = `${node.layout.keys}/monmap`;
  const create = ["--create", "--clobber", "--fsid", fsid, "--set-min-mon-release", "18"];
  const address = `[v2:${self.address}:${MONITOR_PORT}]`;
  await runLocal(
    node,
    "monmaptool",
    "--conf",
    node.layout.conf,
    ...create,
    "--addv",
    self.name,
    address,
    map,
  );
  await createStore(node, map);
}

/** Creates a store that copies the cluster's state when its monitor starts. */
export async function joinCluster(node: CephNode, monitorMap: Buffer): Promise<void> {
  const map = `${node.layout.keys}/monmap`;
  await writeFileAtomic(map, monitorMap, SECRET);
  await createStore(node, map);
}

async function createStore(node: CephNode, map: string): Promise<void> {
  const { layout } = node;
  const draft = `${layout.data("mon")}.new`;
  await rm(draft, { recursive: true, force: true });
  await makeDirectory(draft, 0o700);
  const inputs = ["--monmap", map, "--keyring", layout.keyring(MONITOR_ENTITY.name)];
  const id = node.desired().node.name;
  await runLocal(
    node,
    "ceph-mon",
    "--conf",
    layout.conf,
    "--mkfs",
    "--id",
    id,
    "--mon-data",
    draft,
    ...inputs,
  );
  await handOver(node, draft);
  await rename(draft, layout.data("mon"));
  // No other node may learn of the store before the rename is on disk.
  await runLocal(node, "sync", layout.cluster);
}

/** Fetches the keys of this monitor's manager, MDS, leader and quota mount, and creates those that Ceph does not have. */
export async function issueKeys(node: CephNode): Promise<void> {
  const { layout } = node;
  const entities = monitorEntities(node.desired().node.name);
  await withCeph(node, loginAs(node, MONITOR_ENTITY.name), async (send) => {
    const save = async ({ name, caps }: CephEntity, path: string): Promise<boolean> => {
      const command = cephCommand("auth get-or-create", { entity: name, caps: Object.entries(caps).flat() });
      return writeFileIfChanged(path, (await sendOrThrow(send, command)).toString("utf8"), SECRET);
    };
    for (const entity of [entities.admin, entities.quota]) await save(entity, layout.keyring(entity.name));
    for (const daemon of ["mgr", "mds"] as const) {
      await makeDirectory(layout.data(daemon), 0o700);
      await save(entities[daemon], `${layout.data(daemon)}/keyring`);
    }
  });
  await runLocal(node, "chown", "--recursive", "ceph:ceph", layout.data("mgr"), layout.data("mds"));
}

/** Keeps the store of a removed monitor under another name, and deletes its keys. */
export async function archiveStore(node: CephNode, suffix: string = "removed"): Promise<void> {
  const { layout, roots } = node;
  const { admin, quota } = monitorEntities(node.desired().node.name);
  const archive = `${layout.data("mon")}.${suffix}`;
  const keyrings = [MONITOR_ENTITY, admin, quota].map(({ name }) => layout.keyring(name));
  for (const path of [
    archive,
    layout.data("mgr"),
    layout.data("mds"),
    `${roots.state}/monitor.key`,
    ...keyrings,
  ])
    await rm(path, { recursive: true, force: true });
  await rename(layout.data("mon"), archive);
  await rm(`${archive}/keyring`, { force: true });
}
