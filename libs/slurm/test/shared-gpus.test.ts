import { SlurmClusterSpecSchema, type SlurmConfig } from "@cluster-os/api";
import { expect } from "chai";
import { parseNodes } from "../src/command-output.ts";
import { renderManagedDatabaseConfig, withManagedDatabase } from "../src/database-managed.ts";
import {
  emptyAccountingCache,
  gpuTresCache,
  hasGpuTres,
  managedClusterId,
  rootAccountCache,
} from "../src/database-state.ts";
import { parameterIn, withFile } from "../src/extend.ts";
import { tracksGpus, withGpuAccounting } from "../src/gpu-accounting.ts";
import type { SlurmGpu } from "../src/nodes.ts";
import { withPriorities } from "../src/priorities.ts";
import { planRegistered, type RegisteredPlan } from "../src/registered.ts";
import { renderConfig } from "../src/render.ts";
import { withShardCheck } from "../src/shards.ts";
import { trialFiles } from "../src/trial.ts";
import { withUserLimits } from "../src/user-limits.ts";
import { node } from "./fixtures.ts";
import { runBefore } from "./queue.ts";

const gpus = ["Tesla T4", "GeForce RTX 3090"].map((model, index): SlurmGpu => ({
  address: `0000:0${index}:00.0`,
  file: `/dev/nvidia${index}`,
  vendor: "NVIDIA",
  model,
}));

/** The sandbox has no cgroups. */
const UNCONFINED = [
  { name: "ProctrackType", value: "proctrack/linuxproc" },
  { name: "TaskPlugin", value: "task/none" },
];

function configOf(change: object, hasDatabase = true, nodes = [node("n-a", { gpus })]): SlurmConfig {
  const spec = SlurmClusterSpecSchema.parse({
    sharing: "Pool",
    jobConfinement: "Enabled",
    userLimits: [{ name: "ada", gpus: 1 }],
    extraConfiguration: UNCONFINED,
    ...change,
  });
  const config = withShardCheck(withUserLimits(renderConfig("default", spec, nodes), spec), spec);
  const accounted = withGpuAccounting(
    withPriorities(hasDatabase ? withManagedDatabase(config) : config),
    spec,
  );
  return withFile(accounted, "cgroup.conf", "CgroupPlugin=disabled\n");
}

const SHARDS = { resources: { shardsPerGpu: 4 } };
const CONFIGS = {
  first: configOf({}, false),
  shared: configOf(SHARDS),
  halves: configOf({ resources: { shardsPerGpu: 2 } }),
  whole: configOf({}),
};
const gresOf = ({ nodes }: SlurmConfig): string => nodes["n-a"]?.gres ?? "";

const FOUR = [1, 2, 3, 4].map((number) => `shard${number} RUNNING`).join();

describe("shards", () => {
  it("are registered for all GPUs together", () => {
    expect(gresOf(CONFIGS.shared)).to.equal("gpu:t4:1,gpu:rtx_3090:1,shard:8");
  });

  it("are only of the jobs' GPUs", () => {
    const config = configOf({ gpuDetection: "NVML", resources: { shardsPerGpu: 3, gpuPercent: 50 } });
    expect(gresOf(config)).to.equal("gpu:1,withheld:1,shard:3");
  });

  it("are not mentioned while they are off", () => {
    expect(parameterIn(CONFIGS.whole.files, "GresTypes")).to.equal("gpu,withheld");
  });

  it("must be a whole number from 2 to 64", () => {
    for (const shardsPerGpu of [0, 1, 2.5, 65, "4"])
      expect(() => configOf({ resources: { shardsPerGpu } })).to.throw("shardsPerGpu");
  });
});

describe("GPU accounting", () => {
  it("is off without a database, and without GPUs", () => {
    for (const { files } of [configOf(SHARDS, false), configOf(SHARDS, true, [node("n-a")])])
      expect(files["slurm.conf"]).to.not.include("TRES");
  });

  it("is on with an external database", () => {
    expect(tracksGpus(configOf({ database: { host: "db.example.org" } }, false).files)).to.equal(true);
  });

  it("is left out of a trial, which still checks a site's own resources", () => {
    const extraConfiguration = [{ name: "accountingstoragetres", value: "license/matlab" }];
    const files = trialFiles(configOf({ extraConfiguration }).files);
    expect(parameterIn(files, "AccountingStorageTRES")).to.equal("cpu,license/matlab");
    expect(files["slurm.conf"]).to.not.include("TRESBillingWeights");
  });

  it("needs more than the cache of an earlier release", () => {
    expect(hasGpuTres(emptyAccountingCache()["last_tres"] ?? expect.fail("no cache"))).to.equal(false);
  });
});

describe("shards and GPU accounting, with the real SLURM and MariaDB", () => {
  const id = managedClusterId("cluster");
  const configs = Object.entries(CONFIGS);
  const result = runBefore("shared-gpus.sh", {
    ...Object.fromEntries(configs.map(([name, { files }]) => [name, files])),
    trial: trialFiles(CONFIGS.shared.files),
    gres: Object.fromEntries(configs.map(([name, config]) => [name, gresOf(config)])),
    state: { assoc_mgr_state: rootAccountCache(), last_tres: gpuTresCache(), clustername: `cluster|${id}` },
    database: {
      "slurmdbd.conf": renderManagedDatabaseConfig("munge", "cluster"),
      "managed.env": `MANAGED_CLUSTER=cluster\nMANAGED_CLUSTER_ID=${id}\nTIMEOUT_SCALE=3\n`,
    },
  });
  const planFor = async (name: string, { nodes }: SlurmConfig): Promise<RegisteredPlan> => {
    const registered = parseNodes(await result(name));
    // The sandbox's node has its own cores and memory.
    const settings = registered[0]?.settings ?? expect.fail("there is no node");
    return planRegistered({ "n-a": { ...settings, gres: nodes["n-a"]?.gres } }, registered);
  };

  it("keeps running jobs when the number of shards changes, and drains a node that must register again", async () => {
    expect(await result("turned-on")).to.equal("earlier RUNNING");
    expect((await planFor("changing.json", CONFIGS.shared)).drains).to.have.length(1);
    expect(await planFor("registered.json", CONFIGS.shared)).to.deep.equal({ drains: [], actions: [] });
    expect(await result("reduced")).to.equal("later RUNNING");
    expect((await planFor("reduced.json", CONFIGS.halves)).drains).to.have.length(1);
    expect(await result("turned-off")).to.equal("later RUNNING");
    expect(await result("whole-again")).to.equal("1|||\n1|||");
  });

  it("names a shard's GPU, and keeps frameworks from taking its memory unless the user wants that", async () => {
    const expected = ["1||true|false", "0||true|true", "1|||", "0,1|||", "|||"];
    expect((await result("variables")).split("\n")).to.deep.equal(expected.flatMap((one) => [one, one]));
  });

  it("runs four jobs on one GPU, while a job for the whole GPU and a shard beyond the user's limit wait", async () => {
    expect(await result("sharing")).to.equal(`${FOUR},shard5 PENDING,whole PENDING`);
  });

  it("rejects typed shards and more than a GPU has, and states a limit in GPUs", async () => {
    expect(await result("typed")).to.include("shards have no type");
    expect(await result("too-many")).to.include("a GPU has only 4 shards");
    expect(await result("over-limit")).to.include("counts as gpus=2, but your limit is 1:");
  });

  it("keeps and starts jobs after a restart, although the database has never run", async () => {
    expect(await result("without-database")).to.equal(`other RUNNING,${FOUR}`);
  });

  it("records the GPUs of jobs that ran before the database did", async () => {
    expect(await result("records"))
      .to.match(/^other\|billing=9,cpu=1,gres\/shard=2,/m)
      .and.match(/^queued\|billing=17,cpu=1,gres\/gpu=1,/m);
    expect(hasGpuTres(Buffer.from(await result("saved-cache"), "base64"))).to.equal(true);
  });

  it("counts GPUs and shards in sreport and in fair share", async () => {
    expect(await result("sreport"))
      .to.match(/^ada\|gres\/gpu\|[1-9]/m)
      .and.match(/^grace\|gres\/shard\|[1-9]/m);
    const [ada = 0, grace = 0] = (await result("usage")).match(/\d+/g)?.map(Number) ?? [];
    expect(ada).to.be.above(grace);
  });
});
