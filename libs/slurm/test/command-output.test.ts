import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseJobs, parseNodes, SlurmOutputError, summarise, type NodeView } from "@cluster-os/slurm";
import { expect } from "chai";

/** Reads output recorded from SLURM 24.11.5. test/slurmctld.sh produces the same kind of output. */
const recorded = (name: string): string => readFileSync(join(import.meta.dirname, "recorded", name), "utf8");

describe("the parsers of SLURM's output", () => {
  it("parse a drained node that runs a job", () => {
    expect(parseNodes(recorded("nodes.json"))).to.deep.equal([
      {
        name: "n-a",
        states: ["MIXED", "DRAIN", "DYNAMIC_NORM"],
        reason: "cluster-os: cordoned in Kubernetes",
        reasonBy: "root",
        comment: "",
        settings: { cpus: 2, memoryMib: 500, features: ["partition_gpu"] },
      },
    ]);
  });

  it("parse a running and a held job", () => {
    expect(parseJobs(recorded("jobs.txt"))).to.deep.equal({
      counts: { running: 1, pending: 1 },
      running: [{ id: 2, startedAt: 1_795_300_884 }],
      launchFailed: [],
    });
  });

  it("count pending, starting and completing jobs, and find failed launches", () => {
    const lines = [
      "JOBID|STATE|START_TIME|REASON",
      "3|CONFIGURING|1795300884|None",
      "4|COMPLETING|1795300884|None",
      "5|PENDING|N/A|launch failed requeued held",
      "6|PENDING|1795300999|Nodes required for job are DOWN, DRAINED or reserved for jobs in higher priority partitions",
      "7|SUSPENDED|1795300884|None",
    ];
    expect(parseJobs(`${lines.join("\n")}\n`)).to.deep.equal({
      counts: { running: 2, pending: 2 },
      running: [],
      launchFailed: [5],
    });
    expect(parseJobs(`${lines[0]}\n`).counts).to.deep.equal({ running: 0, pending: 0 });
  });

  const invalidQueues = [
    { name: "empty output", text: "" },
    { name: "a plain-text error", text: "slurm_load_jobs error: Unable to contact slurm controller" },
    { name: "jobs without a header", text: "2|RUNNING|1795300884|None" },
    { name: "a truncated line", text: `${recorded("jobs.txt")}4|PEND` },
  ];
  for (const { name, text } of invalidQueues) {
    it(`parseJobs rejects ${name}`, () => {
      expect(() => parseJobs(text)).to.throw(SlurmOutputError);
    });
  }

  const invalidNodes = [
    { name: "empty output", text: "" },
    { name: "a plain-text error", text: "slurm_load_node error: Unable to contact slurm controller" },
    { name: "truncated JSON", text: recorded("nodes.json").slice(0, 900) },
    { name: "JSON without nodes", text: "{}" },
    { name: "a node without a state", text: '{"nodes":[{"name":"n-a","state":[]}]}' },
    {
      name: "an error with an empty node list",
      text: '{"nodes":[],"errors":[{"error":"Unable to contact slurm controller"}]}',
    },
  ];
  for (const { name, text } of invalidNodes) {
    it(`parseNodes rejects ${name}`, () => {
      expect(() => parseNodes(text)).to.throw(SlurmOutputError);
    });
  }

  it("summarise counts each node once", () => {
    const node = (...states: string[]): NodeView => ({
      name: states.join(),
      states,
      reason: "",
      reasonBy: "root",
      comment: "",
    });
    const nodes = [
      node("IDLE"),
      node("MIXED"),
      node("ALLOCATED"),
      node("DOWN", "DRAIN"),
      node("IDLE", "DRAIN"),
      node("IDLE", "NOT_RESPONDING"),
    ];
    expect(summarise(nodes)).to.deep.equal({ total: 6, available: 3, down: 2, drained: 1 });
  });
});
