import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { machineOf } from "../../support/machines.ts";
import { clusterNodes } from "../../support/nodes.ts";
import { MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { isFailoverReady } from "../../support/slurm-state.ts";
import { asUser, jobState, nodeStates, slurmCluster, submit, USER } from "../../support/slurm.ts";

const NODES = 4;

const cluster = scenario({ nodes: NODES, minutes: 10, diskGib: 4, group: "long" });

describe("a SlurmCluster keeps its jobs through fundamental changes", function () {
  this.timeout(6 * MINUTE_MS);

  const { lab } = cluster;
  /** `spare` has no replica of the controller's state, and `holder` has one. */
  let spare: Machine;
  let holder: Machine;
  let spareName = "";
  let held = "";

  before("four machines boot, and a job is queued", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    await apply({});
    await timed("three replicas", isFailoverReady);
    const holders = await replicas();
    spareName =
      (await clusterNodes()).map(({ metadata }) => metadata.name).find((name) => !holders.includes(name)) ??
      "";
    [spare, holder] = await Promise.all([machineOf(lab, spareName), machineOf(lab, holders[0] ?? "")]);
    await untilIdle(NODES);
    await timed("the user's account", () => mayLogIn(holder));
    held = await submit(spare, "--hold", "--wrap=true");
  });

  after(tearDownLab);

  it("nodeLabels exclude every node that has a replica: the controller hands its state over first", async () => {
    const nodeLabels = { use: "batch" };
    const patch = JSON.stringify({ spec: { labels: nodeLabels } });
    await must(["kubectl", "patch", "clusternode", spareName, "--type=merge", `--patch=${patch}`]);
    await apply({ nodeLabels });
    await timed("only the selected node has a replica", async () => (await replicas()).join() === spareName);
    await untilIdle(1);
    expect(await jobState(spare, held)).to.equal("PENDING");
  });

  it("users cannot log in to an excluded node until it is included again", async () => {
    await timed("locked", async () => !(await mayLogIn(holder)));
    await apply({});
    await timed("unlocked", () => mayLogIn(holder));
    await untilIdle(NODES);
    await timed("three replicas", isFailoverReady);
  });

  it("it is deleted, and applied with another clusterName", async () => {
    await must(["kubectl", "delete", "slurmcluster", "default"]);
    await apply({ clusterName: "hall2" });
    await timed("SLURM has that name", async () =>
      /^ClusterName += hall2$/m.test((await spare.exec(["scontrol", "show", "config"])).stdout),
    );
    await untilIdle(NODES);
    expect(await jobState(spare, held)).to.equal("PENDING");
    const hosts = await asUser(spare.number, "srun", "--chdir=/tmp", `--nodes=${NODES}`, "hostname");
    expect(hosts.split("\n")).to.have.length(NODES);
  });

  function untilIdle(count: number): Promise<void> {
    return timed(`${count} idle`, async () => (await nodeStates(spare.number))?.["idle"] === count);
  }
});

async function apply(spec: object): Promise<void> {
  const type = { apiVersion: "cluster-os.dev/v1alpha1", kind: "SlurmCluster" };
  const users = [{ name: USER, uid: 2001 }];
  const input = JSON.stringify({ ...type, metadata: { name: "default" }, spec: { users, ...spec } });
  await must(["kubectl", "apply", "--filename=-"], { input });
}

async function replicas(): Promise<readonly string[]> {
  return (await slurmCluster()).status?.replicas?.map(({ node }) => node) ?? [];
}

/** Whether the account exists and has no expiration date, which is the eighth field of shadow(5). */
async function mayLogIn(machine: Machine): Promise<boolean> {
  return (await machine.exec(["getent", "shadow", USER])).stdout.split(":")[7] === "";
}
