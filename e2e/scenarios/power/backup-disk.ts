import type { Cluster, LabNode } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { MINUTE_MS } from "../../support/scenario.ts";

export const LONG_MS = 90 * MINUTE_MS;
const IMAGE = "/var/tmp/power-backup.img";
export const DEVICE = `$(losetup --noheadings --output NAME --associated ${IMAGE})`;
export const RESTIC = "cluster-os backup restic --";

export async function sh({ machine }: LabNode, script: string, ...args: readonly string[]): Promise<string> {
  return (
    await machine.run(["bash", "-ec", script, ...args], { signal: AbortSignal.timeout(LONG_MS) })
  ).trim();
}

/** The disk is in the first node, which stays on. */
export function withBackupDisk(cluster: Cluster): void {
  before(() =>
    sh(
      cluster.first,
      `truncate --size 4G ${IMAGE}; cluster-os backup setup $(losetup --find --show ${IMAGE}) >/dev/null`,
    ),
  );
  after(async () => {
    await cluster.startAll();
    for (const node of cluster.nodes)
      await sh(node, "systemctl stop 'cluster-os-backup@*' cluster-os-backup-disk");
    await cluster.kubectl(
      "patch",
      "clusterconfiguration",
      "cluster",
      "--type=merge",
      '--patch={"spec":{"backup":null}}',
    );
    await cluster.kubectl("delete", "--namespace=kube-system", "secret,configmap", "cluster-os-backup");
    await sh(cluster.first, `losetup --detach ${DEVICE}; rm ${IMAGE}`);
  });
}

export async function newestBackup(cluster: Cluster): Promise<{
  readonly isComplete: boolean;
  readonly parts: readonly { readonly id: string }[];
}> {
  const backups = JSON.parse(await sh(cluster.first, "cluster-os backup list -o json")) as [];
  return backups.at(-1) ?? expect.fail("there is no backup");
}
