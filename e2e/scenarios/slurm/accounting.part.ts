import { findCondition, NAMESPACE, SLURM_CLUSTER_NAME, slurmDatabaseLoginName } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { must } from "../../support/cluster-os.ts";
import { clusterNodes, meshAddressOf, nodeNameOf } from "../../support/nodes.ts";
import { timed } from "../../support/scenario.ts";
import { slurmCluster, submit } from "../../support/slurm.ts";

export const PASSWORD = "a%password;of=the&site";
const LOGIN = {
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name: slurmDatabaseLoginName(SLURM_CLUSTER_NAME), namespace: NAMESPACE },
  type: "kubernetes.io/basic-auth",
  stringData: { username: "slurm", password: PASSWORD },
};

/** Starts a database on a machine as a site would, and points SLURM's accounting at it. Returns the ID of a recorded job. */
export async function useSiteDatabase(site: Machine): Promise<string> {
  await serveDatabase(site);
  const name = await nodeNameOf(site.number);
  const node = (await clusterNodes()).find(({ metadata }) => metadata.name === name);
  if (!node) throw new Error(`${name} has no ClusterNode`);
  await must(["kubectl", "apply", "--filename", "-"], { input: JSON.stringify(LOGIN) });
  await setDatabase({ host: meshAddressOf(node) });
  await timed("slurmdbd", async () => (await sacct(site)).exitCode === 0);
  const id = await submit(site, "--wrap=exit 3");
  await timed("the job's accounting record", () => isAccountedFor(site, id));
  return id;
}

/** Whether sacct on this machine shows the job's failure. */
export async function isAccountedFor(machine: Machine, id: string): Promise<boolean> {
  return (await sacct(machine)).stdout.split("\n").includes(`${id}|FAILED|3:0`);
}

/** Removes the database from the SlurmCluster's spec. */
export async function removeSiteDatabase(): Promise<void> {
  await setDatabase(null);
  await timed("SLURM without a database", async () => {
    const { metadata, status } = await slurmCluster();
    const applied = findCondition(status?.conditions, "ConfigApplied");
    return applied?.status === "True" && applied.observedGeneration === metadata.generation;
  });
}

async function serveDatabase(site: Machine): Promise<void> {
  const settings = ["--property=User=mysql", "--property=RuntimeDirectory=mysqld"];
  await site.run(["systemd-run", "--unit=site-database", ...settings, "mariadbd", "--bind-address=0.0.0.0"]);
  const sql = [
    "CREATE DATABASE slurm_acct_db",
    `CREATE USER slurm IDENTIFIED BY '${PASSWORD}'`,
    "GRANT ALL ON slurm_acct_db.* TO slurm",
  ].join("; ");
  await timed(
    "the database",
    async () => (await site.exec(["mariadb", "--execute=SELECT 1"])).exitCode === 0,
  );
  await site.run(["mariadb", `--execute=${sql}`]);
}

async function setDatabase(database: { readonly host: string } | null): Promise<void> {
  const patch = JSON.stringify({ spec: { database } });
  await must(["kubectl", "patch", "slurmcluster", "default", "--type=merge", `--patch=${patch}`]);
}

function sacct(machine: Machine) {
  return machine.exec([
    "sacct",
    "--noheader",
    "--parsable2",
    "--allocations",
    "--format=JobID,State,ExitCode",
  ]);
}
