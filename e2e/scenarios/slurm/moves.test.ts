import { Lab, type Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { LAB, must } from "../../support/cluster-os.ts";
import { machineOf } from "../../support/machines.ts";
import { clusterNodes } from "../../support/nodes.ts";
import { bootAnew, endLab, MINUTE_MS, timed } from "../../support/scenario.ts";
import { isFailoverReady } from "../../support/slurm-state.ts";
import { asUser, jobState, nodeStates, slurmCluster, submit, USER } from "../../support/slurm.ts";

const NODES = 4;

describe("a SlurmCluster that is changed from the ground up keeps its jobs", function () {
  this.timeout(6 * MINUTE_MS);

  const lab = new Lab({ name: LAB });
  /** The one without a copy of the controller's state, and one with it. */
  let spare: Machine;
  let keeper: Machine;
  let spareName = "";
  let held = "";

  before("four machines boot, and a job waits", async function () {
    this.timeout(15 * MINUTE_MS);
    await bootAnew(NODES);
    await apply({});
    await timed("three copies", isFailoverReady);
    const keepers = await replicas();
    spareName =
      (await clusterNodes()).map(({ metadata }) => metadata.name).find((name) => !keepers.includes(name)) ??
      "";
    [spare, keeper] = await Promise.all([machineOf(lab, spareName), machineOf(lab, keepers[0] ?? "")]);
    await untilIdle(NODES);
    await timed("the user's account", () => mayLogIn(keeper));
    held = await submit(spare, "--hold", "--wrap=true");
  });

  after(endLab);

  it("nodeLabels leave out every machine that has its state: the controller hands it over first", async () => {
    const nodeLabels = { use: "batch" };
    const patch = JSON.stringify({ spec: { labels: nodeLabels } });
    await must(["kubectl", "patch", "clusternode", spareName, "--type=merge", `--patch=${patch}`]);
    await apply({ nodeLabels });
    await timed("it alone keeps the state", async () => (await replicas()).join() === spareName);
    await untilIdle(1);
    expect(await jobState(spare, held)).to.equal("PENDING");
  });

  it("nobody logs in on a machine that was left out, until it takes part again", async () => {
    await timed("locked", async () => !(await mayLogIn(keeper)));
    await apply({});
    await timed("unlocked", () => mayLogIn(keeper));
    await untilIdle(NODES);
    await timed("three copies", isFailoverReady);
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

/** Whether the account is there, and has no day on which it expires: the eighth field of shadow(5). */
async function mayLogIn(machine: Machine): Promise<boolean> {
  return (await machine.exec(["getent", "shadow", USER])).stdout.split(":")[7] === "";
}
