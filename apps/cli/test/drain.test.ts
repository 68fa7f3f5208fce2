import { RETIRING_LABEL, type ClusterNodeObject, type SlurmClusterObject } from "@cluster-os/api";
import { seededRng } from "@cluster-os/std";
import { expect } from "chai";
import { planSlurm } from "../src/commands/drain/safety.ts";
import { FakeLab, FakeMachine, NAMES, nodeStatus, runIn, type } from "./support.ts";

const [FIRST, NODE, THIRD] = NAMES;
const OFF = `${NODE} can be powered off;`;

/** The fields that `drain` asks squeue for. */
type Job = readonly [
  id: string,
  state: string,
  owner: string,
  left: string,
  batch: string,
  requeue: string,
  name: string,
  comment: string,
];
const BATCH: Job = ["7_1", "RUNNING", "ada", "1:00:00", "1", "1", "train", "(null)"];
const FRAGILE: Job = ["8", "RUNNING", "ada", "1:00:00", "1", "0", "once", "(null)"];
const NOTEBOOK: Job = ["9", "RUNNING", "bob", "8:00:00", "1", "0", "jupyter", "jupyterhub-0123"];
const LOAN: Job = ["10", "SUSPENDED", "root", "UNLIMITED", "1", "0", `pod-loan@${NODE}`, "pod"];
const DOWN = Array.from({ length: 99 }, () => "down" as const);

function clusterNode(
  name: string,
  { isDrained = false, isReady = true, accounting = "Stopped" } = {},
): ClusterNodeObject {
  return {
    metadata: { name, labels: isDrained ? { [RETIRING_LABEL]: "when-replaced" } : {} },
    spec: { unschedulable: isDrained || name === NODE },
    status: {
      conditions: [{ type: "Ready", status: isReady ? "True" : "Unknown" }],
      slurm: { slurmd: { state: "Running" }, accounting },
    },
  } as unknown as ClusterNodeObject;
}

function pod(component: string, nodeName: string, isReady = true) {
  return {
    metadata: {
      name: `${component}-1`,
      namespace: "jupyterhub",
      labels: { component, "hub.jupyter.org/username": "eve" },
    },
    spec: { nodeName },
    status: { phase: "Running", conditions: [{ type: "Ready", status: isReady ? "True" : "False" }] },
  };
}

/** One of three servers without a spare worker. */
class Server extends FakeMachine {
  readonly nodes = NAMES.map((name) => clusterNode(name));
  readonly pods: object[] = [];
  /** The successive outputs of squeue. It is empty afterwards. */
  readonly queues: (readonly Job[] | "down")[];
  /** The successive states of the node in SLURM. It is drained afterwards. */
  readonly states: string[] = [];

  constructor(...queues: (readonly Job[] | "down")[]) {
    super(1);
    this.queues = queues;
    this.report(NODE);
    this.objects.set("/clusternodes", { items: this.nodes }).set("/pods", { items: this.pods });
    const { capture, respond } = this;
    this.capture = (argv) => {
      const succeed = (stdout: string) => Promise.resolve({ exitCode: 0, stdout, stderr: "" });
      if (argv.includes("show"))
        return succeed(`NodeName=${NODE} State=${this.states.shift() ?? "MIXED+DRAIN"} Weight=1\n`);
      if (argv[0] !== "squeue") return capture(argv);
      const jobs = this.queues.shift() ?? [];
      if (jobs === "down")
        return Promise.resolve({ exitCode: 1, stdout: "", stderr: "Unable to contact slurm controller" });
      const separator = argv.at(-1)?.split(":").at(-1) ?? "";
      return succeed(jobs.map((job) => `${job.join(separator)}${separator}\n`).join(""));
    };
    this.respond = (call) => {
      if (call.method !== "DELETE") return respond(call);
      this.ran.push(`delete ${call.path.split("/").at(-1)}`);
      return this.pods.pop() ?? {};
    };
    this.outputs.set("scontrol requeue", "").set("scancel", "");
  }

  report(held: string, unhealthy?: string): void {
    const voters = NAMES.map((name, at) => ({ index: at + 1, name, healthy: name !== unhealthy }));
    const autopilot = {
      epoch: 0,
      servers: [...NAMES],
      wanted: 3,
      action: "nothing",
      reason: "no spare",
      isLeader: true,
      held,
    };
    this.response = nodeStatus(1, { controlPlane: { voters, learners: [], autopilot } });
  }

  drain(flags = "") {
    return type(`drain ${NODE} ${flags}`, { lab: new FakeLab(this), secondsPerClockRead: 20 });
  }

  /** Returns the questions that were asked. */
  async drainOnTerminal(answer: boolean, flags = ""): Promise<readonly string[]> {
    const questions: string[] = [];
    const output = { write: () => {}, isTerminal: true, columns: 80 };
    let now = 0;
    await runIn(`drain ${NODE} ${flags}`.trim(), {
      stdin: () => ({ isTTY: true }),
      stdout: output,
      stderr: output,
      program: "cluster-os",
      lab: new FakeLab(this),
      confirm: (question: string) => (questions.push(question), Promise.resolve(answer)),
      clock: { now: () => (now += 20_000), wallTime: () => 0 },
      rng: seededRng(1),
      pollMs: 1,
    });
    return questions;
  }

  /** What was done to jobs and notebooks. */
  get ended(): readonly string[] {
    return this.ran.filter((line) => /^(scancel|scontrol|delete)/.test(line));
  }
}

describe("drain with jobs and notebooks", () => {
  it("names them with their owners, and waits without a time limit, but not for loans", async () => {
    const running = Array.from({ length: 40 }, () => [BATCH, NOTEBOOK, LOAN]);
    const completing = BATCH.with(1, "COMPLETING") as unknown as Job;
    const server = new Server(...running, [completing, LOAN], [LOAN], [LOAN]);
    const { exitCode, stdout } = await server.drain("--yes");
    expect(exitCode).to.equal(0);
    expect(stdout)
      .to.match(/job +7_1 +ada +1:00:00 +train\nnotebook job +9 +bob/)
      .and.not.include("pod-loan");
    expect(stdout).to.match(
      /waiting for job 7_1 \(ada\)[^]*stopping job 7_1[^]*pods are evicted[^]*can be powered off/,
    );
    expect(server.queues).to.have.length(1);
    expect(server.ended).to.deep.equal([]);
  });

  it("requeues jobs with --requeue, once SLURM has drained the node", async () => {
    const server = new Server([BATCH], [BATCH], [BATCH, LOAN]);
    server.states.push("MIXED", "MIXED");
    expect((await server.drain("--requeue")).stdout).to.include(OFF);
    expect(server.ended).to.deep.equal(["scontrol requeue 7_1"]);
  });

  for (const job of [FRAGILE, NOTEBOOK])
    it(`changes nothing with --requeue while "${job[6]}" would be lost`, async () => {
      const server = new Server([BATCH, job]);
      const { exitCode, stderr } = await server.drain("--requeue --yes");
      expect(exitCode).to.equal(1);
      expect(stderr).to.match(new RegExp(`was not drained: SLURM cannot requeue .*job ${job[0]} `));
      expect(server.ran).to.deep.equal([]);
    });

  it("stops both kinds of notebook with --stop-notebooks", async () => {
    const server = new Server([NOTEBOOK], [NOTEBOOK]);
    server.pods.push(pod("singleuser-server", FIRST), pod("singleuser-server", NODE));
    expect((await server.drain("--stop-notebooks")).stdout)
      .to.match(/notebook pod +\S+ +eve/)
      .and.include(OFF);
    expect(server.ended).to.deep.equal(["scancel 9", "delete singleuser-server-1"]);
  });

  it("asks on a terminal, and stops only the notebooks that it listed", async () => {
    const later = NOTEBOOK.with(0, "11") as unknown as Job;
    const server = new Server([NOTEBOOK], [NOTEBOOK, later]);
    expect(await server.drainOnTerminal(true)).to.have.length(1);
    expect(server.ended).to.deep.equal(["scancel 9"]);
  });

  it("changes nothing after a no, and asks nothing with --yes", async () => {
    const server = new Server([NOTEBOOK], [NOTEBOOK], [NOTEBOOK]);
    expect(String(await server.drainOnTerminal(false).catch(String))).to.include("was not drained");
    expect(server.ran).to.deep.equal([]);
    expect(await server.drainOnTerminal(true, "--yes")).to.deep.equal([]);
    expect(server.ended).to.deep.equal([]);
  });

  it("treats a job's name as text", async () => {
    const forged = BATCH.with(6, "\u001b[2J\n3|RUNNING|bob|1|1|1|x|y|") as unknown as Job;
    const server = new Server([forged], [forged]);
    expect((await server.drain("--requeue")).stdout).to.include("?[2J?3|");
    expect(server.ended).to.deep.equal(["scontrol requeue 7_1"]);
  });

  it("fails at once, and changes nothing, while slurmctld is down", async () => {
    const server = new Server(...DOWN);
    const { exitCode, stderr } = await server.drain();
    expect([exitCode, server.ran, server.queues.length]).to.deep.equal([1, [], DOWN.length - 1]);
    expect(stderr)
      .to.include("cannot see its jobs: squeue failed: Unable to contact")
      .and.include("--anyway");
  });

  it("goes on with --anyway while slurmctld is down, and does not wait for it to move", async () => {
    const server = new Server(...DOWN);
    server.objects.set("/slurmclusters/default", { status: { replicas: NAMES.map((node) => ({ node })) } });
    server.response = nodeStatus(1, {
      controlPlane: { voters: [{ index: 1, name: FIRST, healthy: true }], learners: [] },
    });
    const { exitCode, stdout, stderr } = await server.drain("--anyway");
    expect(stderr).to.include(`cannot see the jobs on ${NODE}`);
    expect(stdout)
      .to.match(/can be powered off, but .*any job/)
      .and.not.include("runs no job");
    expect(exitCode).to.equal(0);
  });

  for (const flags of ["", "--anyway"])
    it(`does not take a slurmctld that falls silent during "drain ${flags}" for an empty queue`, async () => {
      const { exitCode, stderr } = await new Server([BATCH], ...DOWN).drain(flags);
      expect(exitCode).to.equal(1);
      expect(stderr).to.include("must not be powered off yet: squeue failed: Unable to contact");
    });

  it("stops when the node is uncordoned", async () => {
    const server = new Server([BATCH], [BATCH]);
    server.nodes[1] = { ...clusterNode(NODE), spec: {} };
    expect((await server.drain()).stderr).to.include("was uncordoned");
  });
});

describe("drain of a server", () => {
  it("leaves it in etcd without a spare worker", async () => {
    const { exitCode, stdout, stderr } = await new Server().drain();
    expect({ exitCode, stderr }).to.deep.equal({ exitCode: 0, stderr: "" });
    expect(stdout).to.include("it stays an etcd member").and.include(OFF);
  });

  it("refuses a second one before it changes anything", async () => {
    const server = new Server();
    server.nodes[2] = clusterNode(THIRD, { isDrained: true });
    const { exitCode, stderr } = await server.drain("--yes");
    expect(exitCode).to.equal(1);
    expect(stderr)
      .to.include(`${THIRD} is drained already`)
      .and.include("quorum")
      .and.include(`uncordon ${THIRD}`);
    expect(server.ran).to.deep.equal([]);
  });

  it("notices a second one that started at the same time", async () => {
    const server = new Server();
    server.run = () => ((server.nodes[2] = clusterNode(THIRD, { isDrained: true })), Promise.resolve(0));
    expect((await server.drain()).stderr).to.include(`must not be powered off: the server ${THIRD}`);
  });

  it("does not release it while etcd needs it", async () => {
    const server = new Server();
    server.report(NODE, THIRD);
    expect((await server.drain()).stderr).to.include(`etcd needs it, because ${THIRD} is not healthy`);
  });

  it("asks for its demotion only after the eviction", async () => {
    const server = new Server();
    server.nodes.push(clusterNode("n-dddddddddd"));
    await server.drain();
    expect(server.ran.map((line) => /when-replaced|kubectl/.exec(line)?.[0])).to.deep.equal([
      undefined,
      "kubectl",
      "when-replaced",
    ]);
  });

  it("waits until the hub that it ran is ready elsewhere", async () => {
    for (const isReady of [true, false]) {
      const server = new Server();
      server.pods.push(pod("hub", NODE));
      server.run = () => ((server.pods[0] = pod("hub", FIRST, isReady)), Promise.resolve(0));
      expect((await server.drain()).stdout.includes(OFF)).to.equal(isReady);
    }
  });
});

describe("SLURM without a drained node", () => {
  const [first, own, third] = [clusterNode(FIRST), clusterNode(NODE), clusterNode(THIRD)];
  const all = [first, own, third];
  for (const [name, controller, replicas, nodes, expected] of [
    ["continues elsewhere", FIRST, NAMES, all, /^\{\}$/],
    ["does not involve the node", FIRST, [FIRST], all, /^\{\}$/],
    ["still runs on the node", NODE, NAMES, all, /wait.*slurmctld is moving/],
    ["has no controller", undefined, NAMES, all, /wait.*slurmctld is moving/],
    [
      "still has its database there",
      FIRST,
      NAMES,
      [first, clusterNode(NODE, { accounting: "Running" }), third],
      /wait.*database/,
    ],
    [
      "would lose its majority",
      FIRST,
      NAMES,
      [first, own, clusterNode(THIRD, { isReady: false })],
      /wait.*replica/,
    ],
    ["cannot move", NODE, [NODE], all, /outage/],
  ] as const)
    it(name, () => {
      const status = { activeController: { node: controller }, replicas: replicas.map((node) => ({ node })) };
      expect(JSON.stringify(planSlurm(NODE, { status } as unknown as SlurmClusterObject, nodes))).to.match(
        expected,
      );
    });

  it("loses its majority with --anyway, which does not wait", () => {
    const status = { activeController: { node: FIRST }, replicas: NAMES.map((node) => ({ node })) };
    const nodes = [first, own, clusterNode(THIRD, { isDrained: true })];
    expect(planSlurm(NODE, { status } as unknown as SlurmClusterObject, nodes, true)).to.have.keys("outage");
  });
});
