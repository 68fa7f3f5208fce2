import { readTextIfExists, writeFileIfChanged } from "@cluster-os/std/drivers";
import {
  clientEntity,
  clustersDirectory,
  daemonName,
  renderCephConf,
  renderKeyring,
  snapshotEntity,
  type CephDaemon,
} from "@cluster-os/storage";
import { makeDirectory } from "../drivers/files.ts";
import { controlUnit, unitOf } from "./daemon.ts";
import { diskUnit, listDiskUuids } from "./disk-store.ts";
import { runLocal, type CephNode } from "./node.ts";

const DAEMONS: readonly CephDaemon[] = ["mds", "mgr", "osd", "mon"];

/** Creates the directories, and stops daemons that run for another cluster, name or address. */
export async function prepareNode(node: CephNode): Promise<void> {
  const { roots, layout } = node;
  const { fsid, node: self } = node.desired();
  for (const directory of [roots.state, clustersDirectory(roots), layout.cluster])
    await makeDirectory(directory, 0o711);
  await makeDirectory(layout.keys, 0o700);
  await makeDirectory(layout.sockets, 0o700);
  await runLocal(node, "chown", "ceph:ceph", layout.sockets);

  const path = `${roots.state}/node.env`;
  const environment = `FSID=${fsid}\nADDRESS=${self.address}\nMONITOR_ID=${self.name}\nDAEMON_ID=${daemonName(self.name)}\n`;
  const before = await readTextIfExists(path);
  if (before !== undefined && before !== environment) {
    const units = [...(await listDiskUuids(roots)).map(diskUnit), ...DAEMONS.map(unitOf)];
    for (const unit of units) await controlUnit(node, "stop", unit);
  }
  await writeFileIfChanged(path, environment, { mode: 0o644 });
}

/** Writes ceph.conf and the node's client keys. */
export async function writeConfiguration(node: CephNode, monitorAddresses: readonly string[]): Promise<void> {
  const { layout, timeouts } = node;
  const { fsid, node: self, clientKey, caches } = node.desired();
  for (const client of [clientEntity(self.name), snapshotEntity(self.name)])
    await writeFileIfChanged(layout.keyring(client.name), renderKeyring(client, clientKey), { mode: 0o600 });
  const conf = renderCephConf({
    fsid,
    node: self,
    monitorAddresses,
    layout,
    patience: timeouts.scale,
    caches,
  });
  await writeFileIfChanged(layout.conf, conf, { mode: 0o644 });
}
