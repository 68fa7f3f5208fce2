import { join } from "node:path";
import { SelftestReport, type ClusterNodeObject, type ClusterNodeStatus } from "@cluster-os/api";
import type { Node } from "@cluster-os/kube";
import { expect } from "chai";
import { execa } from "execa";
import type { Captured } from "../src/cluster/hosts.ts";
import { compare, judgeJob, judgeLink } from "../src/commands/selftest/judge.ts";
import { parseSinfo, planTest, ringRounds, type Target } from "../src/commands/selftest/plan.ts";
import { describeProbeFailure, resultOf } from "../src/commands/selftest/pods.ts";
import { renderReport, sortResults } from "../src/commands/selftest/render.ts";
import { failed, notTested, passed, type Result } from "../src/commands/selftest/results.ts";
import { expectGolden, FakeMachine, nodeStatus, type } from "./support.ts";

const TARGET: Target = {
  name: "a",
  meshAddress: undefined,
  takesPods: true,
  hasStorage: true,
  partitions: ["all"],
  gpus: [],
};
const CARD = { address: "0000:01:00.0", vendor: "NVIDIA", device: "0x2204", file: "/dev/nvidia0" } as const;
const HARDWARE = { cpu: 4, memory: "8Gi", gpus: 0 };

/** What is not a pass, as "RESULT CHECK NODES". */
function findings(results: readonly Result[]): readonly string[] {
  return results
    .filter(({ result }) => result !== "passed")
    .map(({ result, check, nodes }) => `${result} ${check} ${nodes.join()}`);
}

function output(lines: readonly object[], exitCode = 0, stderr = ""): Captured {
  return { exitCode, stdout: lines.map((line) => `${JSON.stringify(line)}\n`).join(""), stderr };
}

function link(ends: string, mbps: number | "hangs"): Result {
  return judgeLink([...ends], mbps === "hangs" ? output([], 124) : output([{ link: { value: mbps } }]));
}

function condition(type: string, status: "True" | "False") {
  return { type, status, reason: "Because", message: "ada has a process", lastTransitionTime: "" };
}

function clusterNode(name: string, status: ClusterNodeStatus = {}): ClusterNodeObject {
  const healthy = {
    conditions: [condition("Ready", "True")],
    slurm: { slurmd: { state: "Running" as const } },
  };
  return { apiVersion: "", kind: "ClusterNode", metadata: { name }, status: { ...healthy, ...status } };
}

describe("the self-test's plan", () => {
  const IDLE = "idle 0/4/0/4 (null) all up 1";
  const plan = (sinfo: string, status?: ClusterNodeStatus, spec: Node["spec"] = {}) =>
    planTest({
      clusterNodes: [clusterNode("a", status)],
      nodes: [{ apiVersion: "v1", kind: "Node", metadata: { name: "a" }, spec }],
      slurm: parseSinfo(`a ${sinfo}\n`),
    });

  for (const [title, sinfo] of [
    ["with a job or a loan", "mixed 1/3/0/4"],
    ["that drains with a job", "draining 4/0/0/4"],
    ["that a waiting job is about to get", "planned 0/4/0/4"],
  ])
    it(`runs nothing on a node ${title}`, () => {
      const { targets, results } = plan(`${sinfo} (null) all up 1`);
      expect(targets).to.deep.equal([]);
      expect(findings(results)).to.deep.equal(["not-tested node a"]);
    });

  it("tests a node whose loans hold only memory, in its lowest partition that is up", () => {
    const rows = ["urgent up 9", "off down 0", "all up 1"].map((one) => `mixed 0/4/0/4 (null) ${one}`);
    expect(plan(rows.join("\na ")).targets[0]?.partitions).to.deep.equal(["all", "urgent"]);
  });

  it("fails a node that is off, down in SLURM or unhealthy, but not one that an administrator took out", () => {
    const drained = "drained 0/0/4/4 (null) all up 1";
    expect([
      ...findings(plan(IDLE, { conditions: [] }).results),
      ...findings(plan("idle* 0/4/0/4 (null) all up 1").results),
      ...findings(plan(drained, { slurm: { healthProblem: "the disk is full" } }).results),
      ...findings(plan(drained).results),
      ...findings(plan(IDLE, {}, { unschedulable: true }).results),
      ...findings(plan(IDLE, {}, { taints: [{ key: "k", effect: "NoSchedule" }] }).results),
      ...findings(plan(IDLE, { conditions: [condition("Member", "False")] }).results),
    ]).to.deep.equal([
      "failed node a",
      "failed job a",
      "failed job a",
      "not-tested job a",
      "not-tested node a",
      "not-tested pod a",
    ]);
  });

  it("does not fail a node that was drained and then powered off", () => {
    const { results } = plan(IDLE, { conditions: [] }, { unschedulable: true });
    expect(findings(results)).to.deep.equal(["not-tested node a"]);
  });

  it("fails the chosen node if it has left or waits for approval", () => {
    const clusterNodes = [clusterNode("a", { conditions: [condition("Member", "False")] }), clusterNode("b")];
    const { results } = planTest({ clusterNodes, nodes: [], slurm: undefined }, "a");
    expect(findings(results)).to.deep.equal(["failed node a"]);
  });

  it("fails a node without its mount, and does not quote the message", () => {
    const { results } = plan(IDLE, {
      conditions: [condition("Ready", "True"), condition("StorageMounted", "False")],
    });
    expect(findings(results)).to.deep.equal(["failed home a"]);
    expect(JSON.stringify(results)).not.to.contain("ada");
  });

  it("warns if the fastest port has 100 Mbit/s, even on a busy node", () => {
    const withPorts = (...speeds: number[]) => ({
      capabilities: {
        ...HARDWARE,
        links: speeds.map((speedMbps) => ({ name: "eth", mtu: 1500, speedMbps })),
      },
    });
    expect(findings(plan("mixed 1/3/0/4 (null) all up 1", withPorts(100)).results)).to.contain(
      "warning port a",
    );
    expect(findings(plan(IDLE, withPorts(100, 1000)).results)).to.deep.equal([]);
  });

  it("accounts for each card: the jobs', the pods', and one without a driver", () => {
    const { file: _, ...driverless } = CARD;
    const gpuDevices = [
      { ...CARD, address: "0000:02:00.0" },
      CARD,
      { ...driverless, address: "0000:03:00.0" },
    ];
    const { targets, results } = plan("idle 0/4/0/4 gpu:rtx_3090:1(S:0),withheld:1 all up 1", {
      capabilities: { ...HARDWARE, gpuDevices },
    });
    expect(targets[0]?.gpus).to.deep.equal([CARD]);
    expect(findings(results)).to.deep.equal(["not-tested gpu a", "warning gpu a"]);
  });

  it("runs only pods without optional features, and takes two peers for one node", () => {
    const clusterNodes = [..."abcd"].map((name) => clusterNode(name));
    const { targets, results } = planTest({ clusterNodes, nodes: [], slurm: undefined }, "d");
    expect(results).to.deep.equal([]);
    expect(targets).to.deep.equal(
      [..."dab"].map((name) => ({ ...TARGET, name, hasStorage: false, partitions: [] })),
    );
  });

  it("measures each link of the ring once, and no node on two links at a time", () => {
    const rounds = (ring: string) =>
      ringRounds([...ring]).map((round) => round.map((pair) => pair.join("")).join(" "));
    expect(["a", "ab", "abc", "abcd", "abcde"].map(rounds)).to.deep.equal([
      [],
      ["ab"],
      ["ab", "bc", "ca"],
      ["ab cd", "bc da"],
      ["ab cd", "bc de", "ea"],
    ]);
  });
});

describe("the self-test's results", () => {
  const CASES: readonly (readonly [string, Readonly<Record<string, number | "hangs">>, readonly string[]])[] =
    [
      ["similar links", { ab: 900, bc: 500, ca: 940 }, []],
      ["one slow node of three", { ab: 150, bc: 160, ca: 940 }, ["warning mpi b", "warning mpi b"]],
      ["one slow link", { ab: 900, bc: 150, ca: 940 }, ["warning mpi b,c"]],
      ["two nodes at 100 Mbit/s", { ab: 89 }, ["warning mpi a,b"]],
      [
        "a slow switch",
        { ab: 89, bc: 89, ca: 89 },
        ["warning mpi a,b", "warning mpi b,c", "warning mpi c,a"],
      ],
      ["one fast link among five", { ab: 9000, bc: 900, cd: 900, de: 900, ea: 900 }, []],
      ["a blocked link", { ab: 900, bc: "hangs", ca: 940 }, ["failed mpi b,c"]],
      ["a blocked node", { ab: 900, bc: "hangs", ca: "hangs" }, ["failed mpi c", "failed mpi c"]],
    ];
  for (const [title, links, expected] of CASES)
    it(`judges ${title}`, () => {
      const results = compare(Object.entries(links).map(([ends, mbps]) => link(ends, mbps)));
      expect(findings(results)).to.deep.equal(expected);
      for (const { nodes, next } of results.filter(({ result }) => result !== "passed"))
        expect(next).to.contain(` ${nodes.join(" and ")}`);
    });

  it("warns about a disk that is far slower than its only peer, if that is noticeable", () => {
    const disks = (...times: number[]) =>
      findings(compare(times.map((ms, at) => passed("disk", [`n${at}`], "", ms))));
    expect([disks(0.1, 5), disks(1, 40), disks(30, 40), disks(300)]).to.deep.equal([
      [],
      ["warning disk n1"],
      [],
      ["warning disk n0"],
    ]);
  });

  const good = [{ host: "a" }, { cpu: { value: 200 } }, { disk: { value: 1 } }];
  it("blames a mount that hangs, and not the job that it keeps from ending", () => {
    const hung = output([...good, { shared: { error: "no response within 10 s" } }], 124);
    expect(findings(judgeJob(TARGET, hung))).to.deep.equal(["failed home a"]);
    expect(findings(judgeJob(TARGET, output([...good, { shared: { value: 9 } }], 124)))).to.deep.equal([
      "failed job a",
    ]);
  });

  it("blames the blocked link, and no node, if it stalls storage everywhere", () => {
    const jobs = Object.entries({ a: [], b: ["c"], c: ["b"] }).flatMap(([name, unreachable]) => {
      const lines = [...good, { host: name, unreachable }, { shared: { error: "no response" } }];
      return judgeJob({ ...TARGET, name }, output(lines, 124));
    });
    expect(findings(compare(jobs))).to.deep.equal(["failed link b,c", "failed home "]);
  });

  it("names the nodes without storage if another node, which gets no job, has it", () => {
    const results = [
      failed("home", ["a"], "gone"),
      failed("home", ["b"], "gone"),
      passed("volume", ["c"], ""),
    ];
    expect(findings(compare(results))).to.deep.equal(["failed home a", "failed home b"]);
  });

  it("does not fail a volume because an old probe cannot write", () => {
    const results = ["usage:\n  probe serve [ADDRESS]   answer", "permission denied"].map((text) => {
      const error = describeProbeFailure(output([], 1, `${text}\ncommand terminated with exit code 1\n`));
      return resultOf("volume", ["a"], error, "");
    });
    expect(findings(results)).to.deep.equal(["not-tested volume a", "failed volume a"]);
  });

  it("fails a job that gives no result or runs elsewhere", () => {
    expect(findings(judgeJob(TARGET, output([], 0)))).to.deep.equal(["failed job a"]);
    expect(findings(judgeJob({ ...TARGET, name: "b" }, output(good)))).to.deep.equal(["failed job b"]);
  });

  it("does not fail a node that a user's job took meanwhile, or that lacks mpi4py", () => {
    const busy = output([], 1, "srun: error: Unable to allocate resources: Requested nodes are busy\n");
    const results = [
      ...judgeJob(TARGET, busy),
      judgeLink(["a", "b"], busy),
      judgeLink(["a", "b"], output([{ lacksMpi: true }])),
    ];
    expect(findings(results)).to.deep.equal(["not-tested job a", "not-tested mpi a,b", "not-tested mpi a,b"]);
  });

  it("reads the real job's output, here with a GPU that is gone and no shared storage", async function () {
    this.timeout(120_000);
    const script = join(
      import.meta.dirname,
      "../../../infra/deb/cluster-os-slurm/root/usr/lib/cluster-os/libexec/selftest-job",
    );
    const { stdout } = await execa("python3", [
      script,
      "node",
      "100",
      "--shared",
      `${CARD.address}=/nonexistent/nvidia0`,
    ]);
    const name = (await execa("hostname")).stdout;
    const results = judgeJob({ ...TARGET, name, gpus: [CARD] }, { exitCode: 0, stdout, stderr: "" });
    expect(results.map(({ check, result }) => `${check} ${result}`)).to.deep.equal([
      "job passed",
      "disk passed",
      "home failed",
      "gpu failed",
      "link passed",
    ]);
  });

  it("renders one table, and each next step once", () => {
    const results = compare([
      ...[link("ab", 91.27), link("bc", 90), link("ca", 912.3)],
      ...[notTested("node", ["d"], "busy with jobs or pods"), passed("hub", [], "ready")],
      ...[
        failed("home", ["c"], "Input/output error"),
        failed("volume", ["c"], "the pod did not start (Pending)"),
      ],
    ]);
    const report = SelftestReport.parse({
      time: "2026-01-01T00:00:00Z",
      version: "0.3.0",
      results: sortResults(results),
    });
    expectGolden("selftest.txt", renderReport(report));
  });

  it("names the servers if it is run on a worker", async () => {
    const { exitCode, stderr } = await type("selftest", {
      localHost: new FakeMachine(1, nodeStatus(1, { role: "worker" })),
    });
    expect(exitCode).to.equal(1);
    expect(stderr).to.contain("run it on a server: n-");
  });
});
