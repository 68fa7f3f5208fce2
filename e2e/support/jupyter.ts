import { randomBytes } from "node:crypto";
import {
  findCondition,
  JUPYTERHUB_NAME,
  JUPYTERHUB_NAMESPACE,
  type Condition,
  type JupyterHubObject,
} from "@cluster-os/api";
import type { Lab, Machine } from "@cluster-os/lab";
import { JupyterClient, type HubUser } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { kubectlJson, must } from "./cluster-os.ts";
import { eventually, MINUTE_MS } from "./scenario.ts";

export const NAMESPACE_FLAG = `--namespace=${JUPYTERHUB_NAMESPACE}`;

export function jupyterHub(): Promise<JupyterHubObject> {
  return kubectlJson<JupyterHubObject>("get", "jupyterhub", JUPYTERHUB_NAME);
}

/** Throws unless the JupyterHub's status is about its current spec and has this condition. */
export async function expectCondition(type: string, status: Condition["status"]): Promise<Condition> {
  const hub = await jupyterHub();
  const found = findCondition(hub.status?.conditions, type) ?? expect.fail(`there is no condition ${type}`);
  expect(found.status, `${type}: ${found.reason}: ${found.message}`).to.equal(status);
  expect(hub.status?.observedGeneration).to.equal(hub.metadata.generation);
  return found;
}

export async function lanAddressOf(machine: Machine): Promise<string> {
  return (await machine.lanAddress()) ?? expect.fail(`${machine.name} has no LAN address`);
}

/** The hub as the laptop sees it at one node's address. The client trusts the cluster's CA. */
export interface HubAccess {
  readonly url: string;
  readonly caFile: string;
  readonly client: JupyterClient;
}

/** Downloads the CA's certificate to the laptop, and waits until the hub responds at the machine's address. */
export async function reachHub(lab: Lab, machine: Machine, timeoutMs = 5 * MINUTE_MS): Promise<HubAccess> {
  const address = await lanAddressOf(machine);
  const laptop = lab.laptop();
  const caFile = `${(await laptop.run(["pwd"])).trim()}/ca.crt`;
  const curl = ["curl", "--silent", "--show-error", "--fail", "--max-time", "10"];
  const check = async (): Promise<void> => {
    await laptop.run([...curl, "--output", caFile, `http://${address}/ca.crt`]);
    await laptop.run([...curl, "--cacert", caFile, `https://${address}/hub/health`]);
  };
  await eventually(`the hub at ${machine.name}`, check, timeoutMs);
  return { url: `https://${address}`, caFile, client: new JupyterClient(laptop, caFile, machine.slowness) };
}

export function newPassword(): string {
  return randomBytes(12).toString("base64url");
}

/** Adds a ClusterUser, and sets the password with the one-time link. */
export async function addHubUser(
  { url, client }: HubAccess,
  name: string,
  password = newPassword(),
): Promise<HubUser> {
  const added = await must(["user", "add", name, "-o", "json"]);
  const { passwordLink } = JSON.parse(added) as { readonly passwordLink: string };
  return client.redeemLink(url, name, passwordLink, password);
}

export interface Pod {
  readonly metadata: { readonly name: string; readonly uid: string; readonly deletionTimestamp?: string };
  readonly spec: { readonly nodeName?: string };
}

/** The pods in the hub's namespace that match a label selector. */
export async function podsOf(selector: string): Promise<readonly Pod[]> {
  const get = ["get", "pods", NAMESPACE_FLAG, `--selector=${selector}`];
  return (await kubectlJson<{ readonly items: readonly Pod[] }>(...get)).items;
}

/** A cell that prints the user's ID and the job's ID, or "none" in a pod. */
export const WHO_AND_WHERE = 'import os; print(os.getuid(), os.environ.get("SLURM_JOB_ID", "none"))';
