import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { renderConfig } from "@cluster-os/slurm";
import { expect } from "chai";
import { execa } from "execa";
import { node } from "./fixtures.ts";
import { findTree } from "./tree.ts";

const STAGE = join(import.meta.dirname, "../../../tools/deb/network-defaults.ts");

describe("real SLURM: job setup in a pool", function () {
  this.timeout(600_000);
  let directory: string | undefined;

  before(async function () {
    const found = await findTree();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    directory = await mkdtemp(join(tmpdir(), "slurm-pool-jobs-"));
    await mkdir(join(directory, "first"));
    const nodes = [node("n-a", { cpus: 2, memoryMib: 1000 })];
    for (const [name, text] of Object.entries(renderConfig("default", {}, nodes).files))
      await writeFile(join(directory, "first", name), text);
    await execa(process.execPath, [STAGE, join(directory, "package")]);
    await execa(join(import.meta.dirname, "pool-jobs.sh"), [found.tree, directory]);
  });

  after(() => directory && rm(directory, { recursive: true, force: true }));

  const table = [
    ["a job that started before the switch keeps the node's /tmp", "switch", "shared\n"],
    ["a job's steps share /tmp, /var/tmp and /dev/shm", "steps", "a\nb\nc\n/tmp/sub\n"],
    ["a running job sees later mounts", "mounts", "mounted\n"],
    ["a step finds what sbcast has put into /tmp", "sbcast", "sent\n"],
    ["the cleanup follows no symbolic link", "cancelled", "mounted\n"],
    ["a job that is submitted from /tmp keeps its results", "from-tmp", "a\nb\n"],
    ["so does one from a directory in /tmp", "below-tmp", "/tmp/work\n"],
    ["input and output files can be in /tmp", "output", "input\n"],
    [
      "a job gains no access to other users' files",
      "secrets",
      "cat: /tmp/secret: No such file or directory\ncat: /tmp/door/file: Permission denied\n",
    ],
    ["MPI works in the first step, in a later one and with mpirun", "mpi", "2\n2\n2\n"],
    ["nothing is left of finished and cancelled jobs", "left", ""],
    ["a task does not wait while no memory is lent", "nothing-lent", "ran\n"],
    ["a task fails if its memory is not available", "refused", "exit 1\n"],
    ["or if the wait is killed", "killed", "exit 1\n"],
    ["the wait runs as root, for the batch script and for steps", "calls", "0 JOB batch\n0 JOB step\nran\n"],
    ["scancel ends the wait", "waiting", "0\n"],
    ["a user's directory is never the parent of the jobs' own", "taken", "cannot use /var/tmp/.slurm-jobs\n"],
    ["none of this drains the node", "state", "idle\n"],
  ] as const;
  for (const [title, name, output] of table)
    it(title, async () =>
      expect(await readFile(join(directory ?? "", "seen", name), "utf8")).to.equal(output),
    );
});
