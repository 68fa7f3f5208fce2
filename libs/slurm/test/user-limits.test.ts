import { SlurmClusterSpecSchema, type SlurmConfig } from "@cluster-os/api";
import { expect } from "chai";
import { parameterIn } from "../src/extend.ts";
import { withPriorities } from "../src/priorities.ts";
import { renderConfig } from "../src/render.ts";
import { JOB_OWNERS_ARGUMENTS, limitedUsers, recountArguments, withUserLimits } from "../src/user-limits.ts";
import { node } from "./fixtures.ts";
import { runBefore } from "./queue.ts";

const gpus = [0, 1, 2, 3].map((index) => ({ address: `0000:0${index}:00.0`, file: `/dev/nvidia${index}` }));

function filesOf(change: object): SlurmConfig["files"] {
  const spec = SlurmClusterSpecSchema.parse({
    sharing: "Pool",
    resources: { cpuPercent: 50 },
    partitions: [{ name: "all" }, { name: "other" }, { name: "whole", exclusive: true }],
    extraConfiguration: [{ name: "licenses", value: "matlab:2" }],
    ...change,
  });
  return withPriorities(
    withUserLimits(renderConfig("default", spec, [node("n-a", { cpus: 16, gpus })]), spec),
  ).files;
}

const userLimits = [
  { name: "ada.king", cpus: 4, gpus: 2, jobs: 2 },
  { name: "absent", gpus: 0 },
];
const LIMITED = filesOf({ userLimits });
const OWNERS = "1 ada.king\n2 ada.king\n3 ada.king";

/** sbatch's options, and the licenses or the rejection that they get. */
const REQUESTS = Object.entries({
  "--ntasks=2 --cpus-per-task=2": "cpus:4,jobs:1",
  "--ntasks-per-node=3": "cpus:3,jobs:1",
  "--mincpus=3": "cpus:3,jobs:1",
  "--gres=gpu --ntasks=4": "cpus:4,gpus:1,jobs:1",
  "--gpus-per-node=2": "cpus:1,gpus:2,jobs:1",
  "--gpus=2 --cpus-per-gpu=2": "cpus:4,gpus:2,jobs:1",
  "--gpus=2 --ntasks-per-gpu=2": "cpus:4,gpus:2,jobs:1",
  "--ntasks=2 --gpus-per-task=1": "cpus:2,gpus:2,jobs:1",
  "--ntasks=4 --ntasks-per-gpu=2": "cpus:4,gpus:2,jobs:1",
  "--licenses=matlab:1": "cpus:1,jobs:1,matlab:1",
  "--cpus-per-task=5": "cpus=5, but your limit is 4",
  "--gres=gpu:rtx_3090:3": "gpus=3, but your limit is 2",
  "--nodes=1-3 --gres=gpu:1": "gpus=3, but your limit is 2",
  "--exclusive": "cpus=8, but your limit is 4",
  "--partition=whole": "cpus=8, but your limit is 4",
});

const shorten = (licenses: string): string =>
  licenses.replaceAll("user-limit.ada.king.", "").split(",").toSorted().join();

describe("withUserLimits", () => {
  it("runs after a site's own submission plugins", () => {
    const files = filesOf({
      userLimits,
      extraConfiguration: [{ name: "jobsubmitplugins", value: "throttle" }],
    });
    expect(parameterIn(files, "JobSubmitPlugins")).to.equal("throttle,lua");
  });

  it("rejects root, a name that is not a login name, and a negative limit", () => {
    for (const limit of [{ name: "root" }, { name: 'a"]' }, { name: "ada.king", cpus: -1 }])
      expect(() => filesOf({ userLimits: [limit] })).to.throw("userLimits");
  });

  it("recounts only the jobs of limited users", () => {
    expect(recountArguments(limitedUsers(LIMITED), "7 ada.king\n7 ada.king\n8 grace\n")).to.include(
      "JobId=7",
    );
    expect(recountArguments(limitedUsers(LIMITED), "8 grace\n")).to.equal(undefined);
  });
});

describe("users' limits and scrontab, with the real SLURM", () => {
  const result = runBefore("user-limits.sh", {
    first: filesOf({}),
    limited: LIMITED,
    input: {
      requests: REQUESTS.map(([options]) => `${options}\n`).join(""),
      owners: JOB_OWNERS_ARGUMENTS.join("\n"),
      recount: recountArguments(limitedUsers(LIMITED), OWNERS)?.join("\n") ?? "",
    },
  });

  it("counts the jobs from before the limit", async () => {
    expect(await result("owners")).to.equal(OWNERS);
    expect(shorten(await result("recounted"))).to.equal("cpus:2,gpus:1,jobs:1,matlab:1");
  });

  it("holds back jobs beyond each limit, but not a colleague's", async () => {
    expect(await result("jobs")).to.equal("array colleague old");
    expect(await result("resources")).to.equal("large");
  });

  it("starts them when the limit is removed", async () => {
    expect(await result("lifted")).to.equal("cpus gpus large");
  });

  it("lets users neither drop their licenses nor take another's", async () => {
    expect(await result("dropped")).to.include("licenses are fixed");
    expect(await result("reserved")).to.include("are reserved");
  });

  for (const [index, [options, expected]] of REQUESTS.entries())
    it(`counts ${options} as ${expected}`, async () => {
      const line = (await result("requests")).split("\n")[index] ?? "";
      expect(/counts as (.*?):/.exec(line)?.[1] ?? shorten(line)).to.equal(expected);
    });

  it("runs a line of scrontab, and queues it again", async () => {
    expect(await result("recurring")).to.match(/^(ada\.king\n)+PENDING BeginTime$/);
  });
});
