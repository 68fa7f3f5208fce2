import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { SlurmNodeSettings } from "@cluster-os/api";
import {
  CONFINEMENT_DRAIN,
  parseNodes,
  planRegistered,
  renderConfig,
  type RegisteredNode,
  type RegisteredPlan,
} from "@cluster-os/slurm";
import { expect } from "chai";
import { execa } from "execa";
import { findTree } from "./tree.ts";

const SHARE = { cpus: 2, memoryMib: 8000, features: ["partition_gpu"] };
const REASON = "cluster-os: takes up its other share once its jobs have ended";

function node(settings: Partial<SlurmNodeSettings>, states: readonly string[], reason = ""): RegisteredNode {
  return {
    name: "n-a",
    states: [...states, "DYNAMIC_NORM"],
    reason,
    reasonBy: "root",
    comment: "",
    settings: { ...SHARE, ...settings },
  };
}

describe("planRegistered", () => {
  const nothing: RegisteredPlan = { drains: [], actions: [] };
  const forget: RegisteredPlan = { drains: [], actions: [{ kind: "forget", node: "n-a" }] };
  const drain: RegisteredPlan = { drains: [{ node: "n-a", reason: REASON }], actions: [] };
  const renew: RegisteredPlan = { ...forget, drains: drain.drains };
  const cores = { sockets: 1, perSocket: 2, threads: 2, withheld: 1 };
  const cases: readonly [string, RegisteredNode, SlurmNodeSettings | undefined, RegisteredPlan][] = [
    ["leaves a node that has the desired settings", node({}, ["MIXED"]), SHARE, nothing],
    [
      "updates the features while jobs run",
      node({ features: [] }, ["MIXED"]),
      SHARE,
      { drains: [], actions: [{ kind: "set-features", node: "n-a", features: ["partition_gpu"] }] },
    ],
    [
      "clears the features",
      node({}, ["IDLE"]),
      { ...SHARE, features: [] },
      { drains: [], actions: [{ kind: "set-features", node: "n-a", features: [] }] },
    ],
    ["deletes a node whose share has changed", node({ memoryMib: 7000 }, ["IDLE"]), SHARE, forget],
    [
      "deletes a node that has more GPUs than before",
      node({}, ["IDLE"]),
      { ...SHARE, gres: "gpu:2" },
      forget,
    ],
    [
      "accepts GPUs whose type slurmctld detected",
      node({ gres: "gpu:a100:2" }, ["IDLE"]),
      { ...SHARE, gres: "gpu:2" },
      nothing,
    ],
    ["drains a busy node first", node({ cpus: 1 }, ["MIXED"]), SHARE, drain],
    ["waits for completing jobs", node({ cpus: 1 }, ["IDLE", "COMPLETING", "DRAIN"], REASON), SHARE, drain],
    ["deletes the node once it is idle", node({ cpus: 1 }, ["IDLE", "DRAIN"], REASON), SHARE, renew],
    [
      "re-registers a node that lacks its topology",
      node({}, ["IDLE", "DRAIN"], CONFINEMENT_DRAIN),
      { ...SHARE, cores },
      renew,
    ],
    ["leaves a node that has its topology", node({ cores }, ["IDLE"]), { ...SHARE, cores }, nothing],
    ["deletes a node that has a topology when confinement is off", node({ cores }, ["IDLE"]), SHARE, forget],
    [
      "deletes a node whose GPUs lack their type",
      node({ gres: "gpu:1" }, ["IDLE"]),
      { ...SHARE, gres: "gpu:t4:1" },
      forget,
    ],
    [
      "re-registers a node that slurmctld rejected",
      { ...node({}, ["IDLE", "DRAIN"], "CoreSpec differ"), reasonBy: "slurm" },
      SHARE,
      renew,
    ],
    [
      "keeps an administrator's drain of an invalid node",
      node({}, ["DRAIN", "INVALID_REG"], "gres/gpu fan"),
      SHARE,
      nothing,
    ],
    [
      "does not delete a node that an administrator drained",
      node({ cpus: 1 }, ["IDLE", "DRAIN"], "bad disk"),
      SHARE,
      nothing,
    ],
    ["deletes a node that has left", node({}, ["DOWN", "DRAIN"], "bad disk"), undefined, forget],
    ["does not delete a node that has left while it runs jobs", node({}, ["ALLOCATED"]), undefined, nothing],
  ];
  for (const [name, seen, desired, expected] of cases)
    it(name, () => expect(planRegistered(desired ? { "n-a": desired } : {}, [seen])).to.deep.equal(expected));

  it("leaves a node that is defined statically in slurm.conf", () => {
    expect(planRegistered({}, [{ ...node({}, []), states: ["IDLE"] }])).to.deep.equal(nothing);
  });
});

describe("a node that registered with the real slurmctld", function () {
  this.timeout(120_000);
  let directory = "";

  before(async function () {
    const found = await findTree();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    directory = await mkdtemp(join(tmpdir(), "slurm-registered-"));
    await mkdir(join(directory, "first"));
    const partitions = [{ name: "all" }, { name: "gpu", nodes: ["n-a"] }];
    for (const [file, text] of Object.entries(renderConfig("default", { partitions }, []).files))
      await writeFile(join(directory, "first", file), text);
    const script = join(import.meta.dirname, "registered.sh");
    await execa(script, [found.tree, directory], { timeout: 100_000, killSignal: "SIGKILL" });
  });
  after(() => (directory === "" ? undefined : rm(directory, { recursive: true, force: true })));

  const seen = async (name: string) =>
    parseNodes(await readFile(join(directory, "seen", name), "utf8"))[0]?.settings;
  const partitions = (name: string): Promise<string> => readFile(join(directory, "seen", name), "utf8");

  it("retains its settings when slurmd restarts with different ones", async () => {
    const original = { cpus: 2, memoryMib: 8000, features: [] };
    expect(await seen("first.json")).to.deep.equal(original);
    expect(await seen("restarted.json")).to.deep.equal(original);
  });

  it("joins a partition after a feature update and a reconfiguration, while a job runs", async () => {
    expect(await partitions("before")).not.to.match(/PartitionName=gpu .*Nodes=n-a /);
    expect(await partitions("updated")).to.match(/PartitionName=gpu .*Nodes=n-a /);
  });

  it("has its new share after it was deleted", async () => {
    expect(await seen("reregistered.json")).to.deep.equal({
      cpus: 1,
      memoryMib: 7000,
      features: ["partition_gpu"],
    });
  });
});
