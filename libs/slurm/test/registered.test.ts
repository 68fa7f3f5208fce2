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
    ["leaves one that is as it is wished", node({}, ["MIXED"]), SHARE, nothing],
    [
      "tells of other partitions while jobs run",
      node({ features: [] }, ["MIXED"]),
      SHARE,
      { drains: [], actions: [{ kind: "set-features", node: "n-a", features: ["partition_gpu"] }] },
    ],
    [
      "tells of none, too",
      node({}, ["IDLE"]),
      { ...SHARE, features: [] },
      { drains: [], actions: [{ kind: "set-features", node: "n-a", features: [] }] },
    ],
    ["forgets one whose share is another", node({ memoryMib: 7000 }, ["IDLE"]), SHARE, forget],
    ["forgets one with more GPUs than before", node({}, ["IDLE"]), { ...SHARE, gres: "gpu:2" }, forget],
    [
      "knows GPUs whose type slurmctld found",
      node({ gres: "gpu:a100:2" }, ["IDLE"]),
      { ...SHARE, gres: "gpu:2" },
      nothing,
    ],
    ["waits for its jobs", node({ cpus: 1 }, ["MIXED"]), SHARE, drain],
    ["and for what ends", node({ cpus: 1 }, ["IDLE", "COMPLETING", "DRAIN"], REASON), SHARE, drain],
    ["then forgets it", node({ cpus: 1 }, ["IDLE", "DRAIN"], REASON), SHARE, renew],
    [
      "renews one without its topology",
      node({}, ["IDLE", "DRAIN"], CONFINEMENT_DRAIN),
      { ...SHARE, cores },
      renew,
    ],
    ["keeps one with its topology", node({ cores }, ["IDLE"]), { ...SHARE, cores }, nothing],
    ["forgets the topology without confinement", node({ cores }, ["IDLE"]), SHARE, forget],
    [
      "forgets GPUs without their type",
      node({ gres: "gpu:1" }, ["IDLE"]),
      { ...SHARE, gres: "gpu:t4:1" },
      forget,
    ],
    [
      "renews one that slurmctld rejected",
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
    ["forgets nobody's drain", node({ cpus: 1 }, ["IDLE", "DRAIN"], "bad disk"), SHARE, nothing],
    ["forgets one that is gone", node({}, ["DOWN", "DRAIN"], "bad disk"), undefined, forget],
    ["but not its jobs", node({}, ["ALLOCATED"]), undefined, nothing],
  ];
  for (const [name, seen, wish, expected] of cases)
    it(name, () => expect(planRegistered(wish ? { "n-a": wish } : {}, [seen])).to.deep.equal(expected));

  it("leaves a node that has a line of its own in slurm.conf", () => {
    expect(planRegistered({}, [{ ...node({}, []), states: ["IDLE"] }])).to.deep.equal(nothing);
  });
});

describe("a node that registered with the real slurmctld", function () {
  this.timeout(120_000);
  let folder = "";

  before(async function () {
    const found = await findTree();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    folder = await mkdtemp(join(tmpdir(), "slurm-registered-"));
    await mkdir(join(folder, "first"));
    const partitions = [{ name: "all" }, { name: "gpu", nodes: ["n-a"] }];
    for (const [file, text] of Object.entries(renderConfig("default", { partitions }, []).files))
      await writeFile(join(folder, "first", file), text);
    const script = join(import.meta.dirname, "registered.sh");
    await execa(script, [found.tree, folder], { timeout: 100_000, killSignal: "SIGKILL" });
  });
  after(() => (folder === "" ? undefined : rm(folder, { recursive: true, force: true })));

  const seen = async (name: string) =>
    parseNodes(await readFile(join(folder, "seen", name), "utf8"))[0]?.settings;
  const partitions = (name: string): Promise<string> => readFile(join(folder, "seen", name), "utf8");

  it("stays what it was, whatever its slurmd says at another start", async () => {
    const asItCame = { cpus: 2, memoryMib: 8000, features: [] };
    expect(await seen("first.json")).to.deep.equal(asItCame);
    expect(await seen("restarted.json")).to.deep.equal(asItCame);
  });

  it("is of a partition once slurmctld was told so and has read its configuration, while a job runs", async () => {
    expect(await partitions("before")).not.to.match(/PartitionName=gpu .*Nodes=n-a /);
    expect(await partitions("told")).to.match(/PartitionName=gpu .*Nodes=n-a /);
  });

  it("has its other share once it was forgotten", async () => {
    expect(await seen("anew.json")).to.deep.equal({ cpus: 1, memoryMib: 7000, features: ["partition_gpu"] });
  });
});
