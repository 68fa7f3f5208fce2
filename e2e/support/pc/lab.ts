/** Emulated PCs on the LAN of a lab with one machine, which is the cluster's server. */
import { APPLY_ROLES_ANNOTATION, findCondition, type Condition } from "@cluster-os/api";
import { isResumed, TIMEOUT_SCALE, type Pc, type Site } from "@cluster-os/lab-pc";
import { describeError } from "@cluster-os/std";
import { expect } from "chai";
import { currentCluster, kubectl, kubectlJson, labMachine } from "../cluster-os.ts";
import type { ClusterNodeObject } from "../nodes.ts";
import { MINUTE_MS, tearDownLab } from "../scenario.ts";
import { usePcs } from "./suite.ts";

/** Each check of the server takes CPU time from the PCs. */
export const POLL_MS = 10_000;
/** The key of the taint that {@link limitToJobs} sets. */
export const TAINT = "example.test/emulated";

/** The server's part of a scenario's declaration. */
export const SERVER_FOR_PCS = {
  nodes: 1,
  capabilities: ["host-files"],
  timeoutScale: TIMEOUT_SCALE,
  up: ["--max-servers", "1", "--lease-delay", "0", "--timeout", "1200"],
  waits: { outageMs: 4 * MINUTE_MS },
} as const;

/**
 * Sets up a suite. A failed test does not stop it, so a test that needs an earlier result checks for it first. `options` go to
 * `cluster-os up`.
 */
export function useLabWithPcs(
  suite: Mocha.Suite,
  site: Site,
  pcs: readonly Pc[],
  options: readonly string[] = [],
): void {
  suite.beforeAll("boot the server", async function (this: Mocha.Context) {
    this.timeout(60 * MINUTE_MS);
    if (isResumed() && (await site.lan.isUp())) return;
    await currentCluster().boot(...options);
  });
  usePcs(suite, site, pcs, { independent: true });
  suite.afterEach("show the cluster after a failure", async function (this: Mocha.Context) {
    const error = this.currentTest?.err;
    if (error === undefined) return;
    if (error.cause !== undefined) console.log(`The last check failed with: ${describeError(error.cause)}`);
    console.log(await kubectl("get", "clusternodes,nodes,pods", "-A", "--output=wide").catch(String));
  });
  suite.afterAll("remove the server", tearDownLab);
}

/** Runs a command that must succeed on the server, and returns its trimmed output. */
export async function onServer(...argv: readonly string[]): Promise<string> {
  return (await (await labMachine(1)).run(argv)).trim();
}

/**
 * Keeps stored data, slurmctld, the operators' replicas and JupyterHub off a PC that has just been admitted. They would start as
 * soon as it joins, and take both of its cores for a quarter of an hour.
 */
export async function limitToJobs(pc: Pc, name: string): Promise<void> {
  const isMember = async (): Promise<boolean> => {
    const { status } = await kubectlJson<ClusterNodeObject>("get", "clusternode", name);
    return findCondition(status?.conditions, "Member")?.status === "True";
  };
  await pc.until("its admission", isMember, 15, POLL_MS);
  const patch = JSON.stringify({
    metadata: { annotations: { [APPLY_ROLES_ANNOTATION]: "true" } },
    spec: { roles: ["worker", "slurm-worker"], taints: [{ key: TAINT, effect: "NoSchedule" }] },
  });
  await kubectl("patch", "clusternode", name, "--type=merge", `--patch=${patch}`);
}

/** Waits until the PC's Node, and then its ClusterNode, is Ready. */
export async function untilJoined(pc: Pc, name: string): Promise<void> {
  for (const [kind, minutes] of [
    ["Node", 25],
    ["ClusterNode", 10],
  ] as const) {
    const isReady = async (): Promise<boolean> => {
      const { status } = await kubectlJson<{ status?: { conditions?: Condition[] } }>("get", kind, name);
      const ready = findCondition(status?.conditions, "Ready");
      expect(ready?.status, ready?.message).to.equal("True");
      return true;
    };
    await pc.until(`its ${kind} is Ready`, isReady, minutes, POLL_MS);
  }
}
