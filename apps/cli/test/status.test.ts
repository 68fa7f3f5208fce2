import { ClusterStatus } from "@cluster-os/api";
import { expect } from "chai";
import { filesystem, MOUNTED } from "./storage-fixtures.ts";
import {
  clusterStatus,
  expectGolden,
  FakeLab,
  FakeMachine,
  NAMES,
  nodeStatus,
  NOW_MS,
  type,
} from "./support.ts";

const three = (): readonly FakeMachine[] => [1, 2, 3].map((number) => new FakeMachine(number));

function know(machines: readonly FakeMachine[], cluster: ClusterStatus): FakeLab {
  for (const machine of machines) machine.cluster = cluster;
  return new FakeLab(...machines);
}

describe("status", () => {
  it("of a healthy lab", async () => {
    expectGolden(
      "status-healthy.txt",
      (await type("status", { lab: know(three(), clusterStatus()) })).stdout,
    );
  });

  it("reports an unknown etcd leader only if a server was queried", async () => {
    const cluster = clusterStatus();
    const { voters, learners } = cluster.controlPlane;
    const headOn = async (role: "server" | "worker") => {
      const machines = [new FakeMachine(1, nodeStatus(1, { role }))];
      const lab = know(machines, { ...cluster, controlPlane: { voters, learners } });
      return (await type("status", { lab })).stdout.split("\n")[0];
    };
    expect(await headOn("server")).to.match(/3 of 3 voters healthy, no leader known$/);
    expect(await headOn("worker")).to.match(/3 of 3 voters healthy$/);
  });

  it("reports a machine that has lost power", async () => {
    const machines = three();
    if (machines[0]) machines[0].on = false;
    expectGolden(
      "status-one-off.txt",
      (await type("status", { lab: know(machines, clusterStatus(1)) })).stdout,
    );
  });

  it("reports a lost quorum, an unresponsive node and a node's problems", async () => {
    const machines = [
      new FakeMachine(1, new Error("bootstrap did not respond within 5 s")),
      new FakeMachine(2),
      new FakeMachine(
        3,
        nodeStatus(3, { problems: [{ kind: "clock", message: "the clock is two hours behind" }] }),
      ),
    ];
    if (machines[1]) machines[1].on = false;
    expectGolden(
      "status-no-quorum.txt",
      (await type("status", { lab: know(machines, clusterStatus(1, 2)) })).stdout,
    );
  });

  it("shows how to bring back a node that has left", async () => {
    const machines = [new FakeMachine(1), new FakeMachine(2, new Error("bootstrap is not running"))];
    const cluster = clusterStatus();
    const nodes = cluster.nodes.map((node) => ({ ...node, status: node.index === 2 ? "left" : node.status }));
    const { stdout } = await type("status", {
      lab: know(machines, ClusterStatus.parse({ ...cluster, nodes })),
    });
    expect(stdout).to.match(/^ {2}m2 \(n-[a-z2-7]+\) has left the cluster; bring it back: .* join m2$/m);
    expect(stdout).to.not.include("is not responding");
  });

  it("before there is a cluster", async () => {
    const {
      clusterId: _clusterId,
      index: _index,
      role: _role,
      mesh: _mesh,
      ...young
    } = nodeStatus(1, {
      lifecycle: "join",
      roles: [],
      kubernetes: { state: "waiting", epoch: 0 },
    });
    const { stdout } = await type("status", { lab: new FakeLab(new FakeMachine(1, young)) });
    expectGolden("status-forming.txt", stdout);
  });

  it("of the node it runs on", async () => {
    const localHost = new FakeMachine(2);
    localHost.cluster = clusterStatus();
    const { stdout } = await type("status", { localHost });
    expect(stdout).to.include("3 of 3 voters healthy").and.include("n-cccccccccc");
  });

  it("prints JSON that matches the schema, from a running member", async () => {
    const machines = three();
    if (machines[0]) machines[0].response = new Error("still booting");
    const { stdout } = await type("status -o json", { lab: know(machines, clusterStatus(1)) });
    expect(ClusterStatus.parse(JSON.parse(stdout))).to.deep.include(clusterStatus(1));
  });

  it("fails if no node responds", async () => {
    expect((await type("status")).exitCode).to.equal(1);
    const machine = new FakeMachine(1);
    machine.on = false;
    const lab = new FakeLab(machine);
    expect((await type("status", { lab })).stdout).to.include("m1 (n-aaaaaaaaaa) is off; start it");
    expect((await type("status -o json", { lab })).stderr).to.include("all lab machines are off");
  });
});

describe("status on a server", () => {
  const [, SECOND, THIRD] = NAMES;
  const server = (change: Partial<ClusterStatus>): FakeMachine =>
    Object.assign(new FakeMachine(1), { cluster: { ...clusterStatus(), problems: [], ...change } });
  const json = async (localHost: FakeMachine): Promise<ClusterStatus> =>
    ClusterStatus.parse(JSON.parse((await type("status -o json", { localHost })).stdout));

  it("names a node that cannot join and a dead PC, alike in text and JSON", async () => {
    const pc = { description: "room 2,\x1bleft", product: { make: "Dell", model: "7050", serial: "4XK2" } };
    const localHost = server({
      nodes: clusterStatus(3).nodes.map((node) => (node.name === THIRD ? { ...node, ...pc } : node)),
      problems: [{ kind: "cannot-join", node: SECOND, message: "[ERROR Swap]" }],
    });
    const lines = [
      `the others see ${THIRD} as failed [room 2, left; Dell 7050, serial 4XK2]`,
      `${SECOND}: [ERROR Swap]`,
    ];
    expect((await json(localHost)).problems?.map(({ message }) => message)).to.deep.equal(lines);
    expect((await type("status", { localHost })).stdout)
      .to.include(`Problems:\n  ${lines.join("\n  ")}\n`)
      .and.match(/Dell 7050 +4XK2 +room 2, left\n/);
  });

  it("lists an unclean boot once, as a notice", async () => {
    const problem = { kind: "unclean-boot", message: "it lost power" };
    const localHost = server({ problems: [{ ...problem, node: NAMES[0] }] });
    localHost.response = nodeStatus(1, { problems: [problem] });
    const { problems, notices } = await json(localHost);
    expect([problems, notices?.map(({ kind }) => kind)]).to.deep.equal([[], ["unclean-boot"]]);
  });

  it("shows no operator's report that the servers cannot confirm", async () => {
    const unknown = { state: "unknown", summary: "unknown since then" } as const;
    const changes: Partial<ClusterStatus>[] = [
      { services: {}, problems: [{ kind: "status-unknown", message: "" }] },
      { services: { storage: unknown, hub: unknown } },
    ];
    for (const change of changes) {
      const localHost = Object.assign(server(change), { hasJupyter: true, storageReport: MOUNTED });
      localHost.filesystems = [filesystem(3)];
      const status = { conditions: [{ type: "Ready", status: "True" }] };
      localHost.objects.set("/jupyterhubs/default", { spec: {}, status });
      const { stdout } = await type("status", { localHost });
      expect(stdout)
        .to.match(/^Storage: unknown/m)
        .and.match(/^JupyterHub: \S+, unknown/m);
    }
  });

  it("names a pod that is stuck in Terminating", async () => {
    const pod = (name: string, minutes?: number): object => ({
      metadata: {
        name,
        namespace: "a",
        deletionTimestamp: minutes && new Date(NOW_MS - minutes * 60_000).toISOString(),
      },
      spec: { nodeName: SECOND },
    });
    const localHost = server({});
    localHost.objects.set("/pods", { metadata: {}, items: [pod("runs"), pod("stops", 1), pod("stuck", 5)] });
    const { problems = [] } = await json(localHost);
    expect(problems).to.have.length(1);
    expect(problems[0]?.message).to.include("a/stuck has been stuck in Terminating for 5 min");
  });

  it("describe stores one short line, and notices if the cluster drops it", async () => {
    const localHost = server({});
    expect((await type(`describe ${SECOND} attic`, { localHost })).stderr).to.include("upgrade has finished");
    localHost.respond = ({ body }) => body as object;
    expect((await type(`describe ${SECOND} attic`, { localHost })).stdout).to.equal(`${SECOND}: attic\n`);
    for (const text of ["a\nb", "x".repeat(101)])
      expect((await type(`describe ${SECOND} ${text}`, { localHost })).stderr).to.include("one line");
  });
});
