import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { allocationCommands } from "../src/pool/commands.ts";
import { renderConfig } from "../src/render.ts";
import { node } from "./fixtures.ts";
import { findTree } from "./tree.ts";

const STAGE = join(import.meta.dirname, "../../../tools/deb/network-defaults.ts");

describe("real SLURM: the flush at the end of a step", function () {
  this.timeout(600_000);
  let directory: string | undefined;

  before(async function () {
    const found = await findTree();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    directory = await mkdtemp(join(tmpdir(), "slurm-flush-"));
    await mkdir(join(directory, "first"));
    const nodes = [node("n-a", { cpus: 2, memoryMib: 1000, hasStorage: true })];
    for (const [name, text] of Object.entries(renderConfig("default", {}, nodes).files))
      await writeFile(join(directory, "first", name), text);
    const [, loanName = ""] = /--name=(\S+)/.exec(allocationCommands("n-a")[1].join(" ")) ?? [];
    await writeFile(join(directory, "loan-name"), loanName);
    await execa(process.execPath, [STAGE, join(directory, "package")]);
    await execa(join(import.meta.dirname, "flush.sh"), [found.tree, directory]);
  });

  after(() => directory && rm(directory, { recursive: true, force: true }));

  const table = [
    ["stores a batch job's result and log", "batch", "batch=1\nbatch=2\n"],
    ["stores them beside an older storage-agent", "unlinked", "unlinked=1\n"],
    ["stores the log of each task of an array", "array", "array=1\narray=2\n"],
    ["stores the files of all tasks of a step", "step", "step=0\nstep=1\n"],
    ["stores the output that srun writes itself", "srun", "srun=1\nsrun=2\nsrun=3\n"],
    ["leaves another type of mount alone", "other-client", "ran\n"],
    ["does not delay a loan during a stall", "loan", "COMPLETED\n"],
    ["holds a job and its follower during a stall", "stalled", "RUNNING\nPENDING\n"],
    ["completes both afterwards", "resumed", "COMPLETED\nCOMPLETED\n"],
    ["holds srun during a stall, until scancel", "cancelled", "CANCELLED\n"],
    [
      "cancels an evicted job that cannot be requeued",
      "evicted",
      "n-a lost its open files on shared storage; output may be incomplete\n",
    ],
    ["logs the reason", "message", "cannot flush shared storage on n-a: Input/output error.\n"],
    ["fails an evicted srun", "evicted-srun", "failed\n"],
    ["leaves a failed job failed", "failed", "0\n"],
    ["requeues only the evicted task of an array, even after a rollback", "requeued", "COMPLETED\n1\n"],
    ["is not needed for jobs after a rollback", "rollback", "ran\n"],
    ["never drains the node", "state", "idle\n"],
  ] as const;
  for (const [title, name, output] of table)
    it(title, async () =>
      expect(await readFile(join(directory ?? "", "seen", name), "utf8")).to.equal(output),
    );
});
