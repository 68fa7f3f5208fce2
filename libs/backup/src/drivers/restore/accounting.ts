/** Replaces the managed accounting database. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { SLURM_CLUSTER_NAME, SlurmCluster, type SlurmClusterSpec } from "@cluster-os/api";
import { resourceOfDefinition } from "@cluster-os/kube/resource";
import { partOf } from "../../state/format.ts";
import type { Backup } from "../../restore/choose.ts";
import { uidArguments } from "./download.ts";
import { withFirstJobId } from "../../restore/plan-objects.ts";
import { runTool, type Session } from "./session.ts";
import type { UidChange } from "../../restore/uids.ts";
import type { Workspace } from "./workspace.ts";

const DIRECTORY = "system/slurm-accounting";
export const ACCOUNTING_DATA = `${DIRECTORY}/data`;

const CLUSTERS = resourceOfDefinition(SlurmCluster);
const CLUSTER = { name: SLURM_CLUSTER_NAME };

/** Leaves accounting off. Restoring the SlurmCluster turns it on again. */
export async function restoreAccounting(
  { call, libexec, root, progress }: Session,
  workspace: Workspace,
  backup: Backup,
  uids: readonly UidChange[],
): Promise<void> {
  const data = join(workspace.files, ACCOUNTING_DATA);
  if (!existsSync(data)) return;
  const run = (...args: readonly string[]): Promise<string> =>
    runTool("restore the accounting database", join(libexec, "storage-restore-accounting"), args);
  progress.statusLines(["checking the accounting database"]);
  const seconds = String(Math.floor(Date.parse(backup.time) / 1000));
  const lastJobId = Number(await run("prepare", data, seconds, ...uidArguments(uids)));
  await call("stop the accounting database", async (client) => {
    const live = await client.find(CLUSTERS, CLUSTER);
    const extraConfiguration = withFirstJobId(
      partOf<SlurmClusterSpec>(live, "spec").extraConfiguration,
      lastJobId + 1,
    );
    if (live) await client.patch(CLUSTERS, CLUSTER, { spec: { accounting: "None", extraConfiguration } });
  });
  progress.statusLines(["waiting for the present accounting database to stop"]);
  await run("install", data, join(root, DIRECTORY));
  progress.step("restored the accounting database");
}
