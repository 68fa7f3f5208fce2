import type { ClusterStatus } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs, must } from "../../support/cluster-os.ts";
import { MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";

const cluster = scenario({
  nodes: 2,
  up: ["--expect", "0", "--network", "link-local", "--no-wait"],
  minutes: 15,
  diskGib: 4,
  group: "long",
});

describe("two pairs of machines that are partitioned from each other while they boot", function () {
  this.timeout(8 * MINUTE_MS);

  const { lab } = cluster;
  let left: readonly Machine[] = [];
  let right: readonly Machine[] = [];

  beforeEach("each pair bootstraps a cluster", async () => {
    // A partition would leave the router on one side only, so neither pair has one.
    await cluster.boot();
    left = await lab.machines();
    const config = await left[0]!.run(["cat", "/etc/cluster-os/cluster-os.yaml"]);
    await lab.partition([
      [1, 2],
      [3, 4],
    ]);
    right = [await lab.add(config), await lab.add(config)];
    for (const pair of [left, right])
      await timed(
        `${pair.map(({ name }) => name).join(" and ")} are Ready`,
        () => areReady(pair, 2),
        5 * MINUTE_MS,
      );
    expect(await clusterOf(left[0]!)).to.not.equal(await clusterOf(right[0]!));
  });

  after(tearDownLab);

  it("merge soon after they discover each other, if one of the clusters is unused", async () => {
    await kubectl(left, ["create", "configmap", "mine", "--from-literal=kept=yes"]);
    const [surviving, dissolved] = [await clusterOf(left[0]!), await clusterOf(right[0]!)];
    const server = await serverOf(right);
    await must(["heal"]);
    await timed("the unused cluster rejects new objects", () => rejectsWrites(server));
    await timed(
      "all nodes are in the surviving cluster",
      async () => (await clustersOf([...left, ...right])).join() === surviving,
      4 * MINUTE_MS,
    );
    await timed("all are Ready", () => areReady(left, 4), 4 * MINUTE_MS);
    expect(await kubectl(left, ["get", "configmap", "mine", "--output=jsonpath={.data.kept}"])).to.equal(
      "yes",
    );
    expect(await auditOf(left)).to.include(`cluster ${dissolved} has dissolved into ${surviving}`);
    // The server's state is archived for the administrator.
    expect(await server.run(["ls", "/var/lib/cluster-os/set-aside"])).to.include(`cluster-${dissolved}`);
  });

  it("stay separate if both are in use, until an administrator dissolves one", async () => {
    for (const pair of [left, right]) await kubectl(pair, ["create", "configmap", "mine"]);
    const [surviving, dissolved] = [await clusterOf(left[0]!), await clusterOf(right[0]!)];
    const server = await serverOf(right);
    await must(["heal"]);
    await timed("both report TwoClustersInUse", async () => {
      const reason = "--output=jsonpath={.status.conditions[?(@.type=='OnlyCluster')].reason}";
      const reported = await Promise.all(
        [left, right].map((pair) => kubectl(pair, ["get", "cc", "cluster", reason])),
      );
      return reported.every((one) => one === "TwoClustersInUse");
    });
    for (const pair of [left, right])
      expect(await kubectl(pair, ["get", "events"])).to.include("TwoClustersInUse");
    expect((await clusterOs(["doctor"])).stdout).to.include("cluster-os dissolve");
    expect(await clustersOf([...left, ...right])).to.have.members([surviving, dissolved]);
    expect(await must(["dissolve", server.name, "--yes"])).to.include("dissolves");
    await timed(
      "all nodes are in the surviving cluster",
      async () => (await clustersOf([...left, ...right])).join() === surviving,
      4 * MINUTE_MS,
    );
    await timed("all are Ready", () => areReady(left, 4), 4 * MINUTE_MS);
    expect(await auditOf(left)).to.include(`cluster ${dissolved} has dissolved into ${surviving}`);
  });
});

/** Returns the cluster status on a machine, or undefined if it has no cluster or does not respond. */
async function statusOf(machine: Machine): Promise<ClusterStatus | undefined> {
  const { exitCode, stdout } = await machine.exec(["cluster-os", "status", "-o", "json"]);
  return exitCode === 0 ? (JSON.parse(stdout) as ClusterStatus) : undefined;
}

async function clusterOf(machine: Machine): Promise<string | undefined> {
  return (await statusOf(machine))?.clusterId;
}

/** Returns the distinct cluster IDs of these machines. */
async function clustersOf(machines: readonly Machine[]): Promise<readonly (string | undefined)[]> {
  return [...new Set(await Promise.all(machines.map(clusterOf)))];
}

/** Returns the first server among machines of one cluster. */
async function serverOf(machines: readonly Machine[]): Promise<Machine> {
  for (const machine of machines)
    if ((await machine.exec(["test", "-e", "/etc/kubernetes/admin.conf"])).exitCode === 0) return machine;
  throw new Error(`none of ${machines.map(({ name }) => name).join(", ")} is a server`);
}

/** The audit log of their cluster. */
async function auditOf(machines: readonly Machine[]): Promise<string> {
  return (await serverOf(machines)).run(["cluster-os", "audit"]);
}

/** Runs kubectl on one of their servers, and returns its output. */
async function kubectl(machines: readonly Machine[], args: readonly string[]): Promise<string> {
  return (await serverOf(machines)).run(["kubectl", "--kubeconfig=/etc/kubernetes/admin.conf", ...args]);
}

/** Whether the cluster of these machines has exactly `count` Ready nodes. */
async function areReady(machines: readonly Machine[], count: number): Promise<boolean> {
  const column = "--output=jsonpath={.items[*].status.conditions[?(@.type=='Ready')].status}";
  const reported = await kubectl(machines, ["get", "clusternodes", column]).catch(() => "");
  return reported.split(" ").filter((status) => status === "True").length === count;
}

async function rejectsWrites(server: Machine): Promise<boolean> {
  const args = ["create", "configmap", "late", "--dry-run=server"];
  const { stderr } = await server.exec(["kubectl", "--kubeconfig=/etc/kubernetes/admin.conf", ...args]);
  return stderr.includes("is dissolving into another one");
}
