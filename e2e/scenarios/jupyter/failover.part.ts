import { FRONT_DOOR_HOST } from "@cluster-os/api";
import type { HubUser } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { kubectl } from "../../support/cluster-os.ts";
import { lanAddressOf, NAMESPACE_FLAG, podsOf, reachHub, type Pod } from "../../support/jupyter.ts";
import { eventually, MINUTE_MS, timed } from "../../support/scenario.ts";
import { isFailoverReady } from "../../support/slurm-state.ts";
import { isRedundant } from "../../support/storage.ts";
import type { JupyterCluster } from "./cluster.ts";

export function failover(cluster: JupyterCluster): void {
  /** Two users, one in a pod and one in a job, each with a variable in the kernel. */
  async function startNotebooks(): Promise<readonly HubUser[]> {
    const users: HubUser[] = [];
    for (const profile of ["pod", "slurm"]) {
      const user = await cluster.newUser(profile);
      await user.start(profile);
      await user.runCell("kept = 42");
      users.push(user);
    }
    return users;
  }

  it("a restart of the hub cancels nothing", async () => {
    const users = await startNotebooks();
    const before = await hubPod();
    await kubectl("delete", "pod", before.metadata.name, NAMESPACE_FLAG);
    await eventually("another hub", async () =>
      expect((await hubPod()).metadata.uid).not.to.equal(before.metadata.uid),
    );
    await reachHub(cluster.lab, cluster.machine);
    for (const user of users) await expectSameKernel(user);
  });

  it("the page returns after the hub's node loses power, and notebooks on other nodes keep running", async () => {
    await timed("the shared files have all their replicas", isRedundant, 5 * MINUTE_MS);
    const failed = cluster.node((await hubPod()).spec.nodeName);
    const survivor = cluster.nodes.find((node) => node !== failed) ?? expect.fail("there is only one node");
    // Keeps both kinds of server off the node.
    await kubectl("cordon", failed.name);
    await cluster.machine.run([
      "scontrol",
      "update",
      `nodename=${failed.name}`,
      "state=drain",
      "reason=test",
    ]);
    const users = await startNotebooks().finally(async () => {
      await cluster.machine.exec(["scontrol", "update", `nodename=${failed.name}`, "state=resume"]);
      await kubectl("uncordon", failed.name);
    });
    await timed("SLURM is ready for a failover", isFailoverReady);
    const failedAddress = await lanAddressOf(failed.machine);

    await failed.machine.kill();
    // This prints the time until the page is back. The target is two minutes.
    const { url, client } = await reachHub(cluster.lab, survivor.machine, 8 * MINUTE_MS);
    for (const user of users) await expectSameKernel(user.at(url));
    await eventually(
      "a surviving node has the name",
      async () => {
        expect(await client.call("askMdns", { name: FRONT_DOOR_HOST }))
          .to.have.length(1)
          .and.not.include(failedAddress);
      },
      3 * MINUTE_MS,
    );
  });
}

async function hubPod(): Promise<Pod> {
  const pods = await podsOf("app.kubernetes.io/component=hub");
  return (
    pods.find(({ metadata }) => metadata.deletionTimestamp === undefined) ??
    expect.fail("there is no hub pod")
  );
}

async function expectSameKernel(user: HubUser): Promise<void> {
  const check = async (): Promise<void> => {
    expect(await user.hasServer()).to.equal(true);
    expect(await user.runCell("print(kept)")).to.equal("42\n");
  };
  await eventually(`the kernel of ${user.name}`, check, 2 * MINUTE_MS);
}
