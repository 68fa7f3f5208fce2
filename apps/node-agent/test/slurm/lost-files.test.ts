import { STORAGE_FILES_LOST_PATH } from "@cluster-os/api";
import { silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { lostFilesLoop } from "../../src/roles/slurm/checks/lost-files.ts";
import { NEVER } from "../triggers.ts";

function setUp(jobs: string) {
  const files = new Map<string, string>();
  const requeued: string[] = [];
  const commented: string[] = [];
  const slurm = { isUp: true };
  const { round } = lostFilesLoop({
    self: async () => ({ name: "n-a" }),
    logger: silentLogger,
    host: {
      changed: () => NEVER,
      read: async (path) => files.get(path),
      write: async (path, text) => void files.set(path, text),
      slurm: async (program, [verb, job = ""]) => {
        if (program === "squeue") return jobs;
        if (!slurm.isUp) throw new Error("Unable to contact slurm controller");
        (verb === "requeue" ? requeued : commented).push(job);
        return "";
      },
    },
  });
  const lose = (failedAt: number) =>
    files.set(STORAGE_FILES_LOST_PATH, JSON.stringify({ workedAt: 1000, failedAt }));
  const run = () => round(new AbortController().signal).then(() => "ok", String);
  return { requeued, commented, slurm, lose, run };
}

describe("slurm: lost files", () => {
  it("acts once on each loss", async () => {
    const { requeued, commented, lose, run } = setUp("7|RUNNING|900|5000|1|1|\n8|RUNNING|900|5000|1|0|");
    await run();
    expect(commented).to.deep.equal([]);
    lose(1100);
    await run();
    await run();
    expect({ requeued, commented }).to.deep.equal({ requeued: ["7"], commented: ["JobId=7", "JobId=8"] });
    lose(1200);
    await run();
    expect(requeued).to.deep.equal(["7", "7"]);
  });

  it("tries again if SLURM does not respond", async () => {
    const { requeued, slurm, lose, run } = setUp("7|RUNNING|900|5000|1|1|");
    lose(1100);
    slurm.isUp = false;
    expect(await run()).to.include("cannot requeue job 7");
    slurm.isUp = true;
    await run();
    expect(requeued).to.deep.equal(["7"]);
  });
});
