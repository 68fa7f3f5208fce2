import { randomBytes } from "node:crypto";
import { JUPYTERHUB_NAME } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { KUBECTL, type Cluster } from "@cluster-os/lab-cluster";
import { waitFor } from "@cluster-os/std/drivers";
import { JupyterClient, type HubUser } from "@cluster-os/tools/jupyter-client";

/** Like {@link addHubUser}, but returns when the operator's trial spawns are over. */
export async function logIn(cluster: Cluster, machine: Machine): Promise<HubUser> {
  const user = await addHubUser(cluster, machine);
  for (const condition of ["KubeSpawnerReady", "SlurmSpawnerReady"])
    await machine.run([
      ...KUBECTL,
      "wait",
      `jupyterhub/${JUPYTERHUB_NAME}`,
      `--for=condition=${condition}`,
      "--timeout=10m",
    ]);
  return user;
}

/** Adds a user and logs in from the laptop. */
export async function addHubUser(cluster: Cluster, machine: Machine): Promise<HubUser> {
  const address = await machine.lanAddress();
  if (address === undefined) throw new Error(`${machine.name} has no LAN address; run: make cluster`);
  const laptop = cluster.lab.laptop();
  const caFile = `${(await laptop.run(["pwd"])).trim()}/ca.crt`;
  const curl = ["curl", "--silent", "--fail", "--max-time", "10"];
  const isReachable = async (): Promise<boolean> => {
    await laptop.run([...curl, "--output", caFile, `http://${address}/ca.crt`]);
    await laptop.run([...curl, "--cacert", caFile, `https://${address}/hub/health`]);
    return true;
  };
  await waitFor(isReachable, { what: "the hub", timeoutMs: 600_000, everyMs: 2000 });

  const name = `bench${randomBytes(3).toString("hex")}`;
  const added = await cluster.must(["user", "add", name, "-o", "json"]);
  const { passwordLink } = JSON.parse(added) as { readonly passwordLink: string };
  const password = randomBytes(12).toString("base64url");
  const client = new JupyterClient(laptop, caFile, machine.slowness);
  return client.redeemLink(`https://${address}`, name, passwordLink, password);
}
