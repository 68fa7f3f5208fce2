/** The whole cluster goes off and comes back. */
import type { LabNode } from "@cluster-os/lab-cluster";
import type { HubUser } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { addHubUser, reachHub } from "../../support/jupyter.ts";
import { MINUTE_MS, scenario, SLOW_NODES, tearDownLab } from "../../support/scenario.ts";
import { expectNothingStale } from "../../support/status.ts";
import { uniqueName } from "../../support/users.ts";
import { ServerCluster } from "./servers.ts";
import { Work } from "./work.ts";

const cluster = scenario(
  { nodes: 3, features: "all", capabilities: ["own-kernel"], minutes: 35, diskGib: 16, ...SLOW_NODES },
  ServerCluster,
);

async function awaitOff(...nodes: readonly LabNode[]): Promise<void> {
  const areOff = async (): Promise<boolean> =>
    (await Promise.all(nodes.map(({ machine }) => machine.status()))).every(
      ({ leader }) => leader === undefined,
    );
  await cluster.timed(`${nodes.map(({ machine }) => machine.name).join(", ")} off`, areOff);
}

/** The command can lose its connection. */
function powerOff({ machine }: LabNode): Promise<unknown> {
  return machine.exec(["systemctl", "poweroff"]);
}

function voters(): Promise<string> {
  const query = [
    "--selector=node-role.kubernetes.io/control-plane",
    "--output=jsonpath={.items[*].metadata.uid}",
  ];
  return cluster.kubectl("get", "nodes", ...query);
}

describe("switching the cluster off", function () {
  this.timeout(25 * MINUTE_MS);
  let user: HubUser;
  let servers: string;

  before(async () => {
    await cluster.form();
    user = await addHubUser(await reachHub(cluster.lab, cluster.first.machine), uniqueName("off"));
    servers = await voters();
  });
  after(tearDownLab);

  async function switchOn(): Promise<void> {
    const started = performance.now();
    await Promise.all(cluster.machines.map((machine) => machine.start()));
    await expectNothingStale(cluster.first.machine);
    await cluster.recover();
    const runCell = async (): Promise<void> => {
      if (!(await user.hasServer())) await user.start("pod");
      expect(await user.runCell("print(6 * 7)")).to.include("42");
    };
    await cluster.eventually("a notebook's cell", runCell, 5 * MINUTE_MS);
    console.log(`        (from power to a cell: ${Math.round((performance.now() - started) / 1000)} s)`);
    expect(await voters(), "the servers").to.equal(servers);
  }

  it("a planned shutdown warns users and can be cancelled, and only root can order it", async () => {
    const [{ machine: server }, { machine: other }] = cluster.three();
    const asUser = ["runuser", "-u", cluster.user, "--", "cluster-os", "shutdown", "--yes"];
    expect((await server.exec(asUser)).exitCode).not.to.equal(0);
    expect(await server.run(["cluster-os", "shutdown", "--at=+2h", "--yes"])).to.include("3 nodes");
    expect(await other.run(["cat", "/run/motd.d/cluster-os-shutdown"])).to.include(
      "The cluster shuts down on",
    );
    expect(await other.run(["cluster-os", "status"])).to.include("The cluster shuts down on");
    expect(await other.run(["cluster-os", "shutdown", "--cancel"])).to.include("Cancelled the shutdown");
    expect(await server.run(["ls", "/run/motd.d"])).not.to.include("cluster-os-shutdown");
  });

  it("cluster-os shutdown loses no closed file and no checkpoint", async () => {
    const [first, second, third] = cluster.three();
    const work = new Work(cluster);
    await work.start(second, user);
    await work.writeLate(third);
    await work.closeOneMore(first);
    const output = await first.machine.run(["cluster-os", "shutdown", "--at=+15s", "--yes"]);
    expect(output).to.match(new RegExp(`restart from the beginning[^]*${work.job} +${cluster.user}`));
    await awaitOff(first, second, third);
    await switchOn();
    await work.expectIntact(true);
    await work.expectResumed();
  });

  it("a poweroff of all nodes together loses none either", async () => {
    const [first, second, third] = cluster.three();
    const work = new Work(cluster);
    await work.start(third, user);
    await work.writeLate(second);
    await work.closeOneMore(first);
    await Promise.all(cluster.nodes.map(powerOff));
    await awaitOff(first, second, third);
    await switchOn();
    await work.expectIntact(true);
    await work.expectResumed();
  });

  it("one poweroff after another loses nothing that was closed before the second", async () => {
    const [first, second, third] = cluster.three();
    const work = new Work(cluster);
    await work.start(second, user);
    await powerOff(first);
    await awaitOff(first);
    for (const node of [second, third]) await work.closeOneMore(node);
    for (const node of [second, third]) {
      await powerOff(node);
      await awaitOff(node);
    }
    // The node with the oldest data returns first.
    for (const { machine } of [first, third]) await machine.start();
    const member = '--output=jsonpath={.status.conditions[?(@.type=="Member")].reason}';
    const isAwaited = async (): Promise<void> => {
      expect(await cluster.kubectl("get", "clusternode", second.name, member)).to.equal("Awaited");
      expect(await first.machine.run(["cluster-os", "plan"])).to.include("may still be switched on");
    };
    await cluster.eventually("the missing node is awaited", isAwaited, 3 * MINUTE_MS);
    await switchOn();
    await work.expectIntact(false);
    await work.expectResumed();
  });
});
