import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { HOME_SWITCH_FILE, SHARED_HOME_FILE } from "@cluster-os/api";
import { renderConfig } from "@cluster-os/slurm";
import { expect } from "chai";
import { execa } from "execa";
import { node } from "./fixtures.ts";
import { findTree } from "./tree.ts";

const STAGE = join(import.meta.dirname, "../../../tools/deb/network-defaults.ts");
const SITE = {
  extraConfiguration: [
    { name: "Prolog", value: "/usr/local/bin/prolog" },
    { name: "Epilog", value: "/usr/local/bin/epilog" },
  ],
};

describe("real SLURM: the jobs' TMPDIR and /home", function () {
  this.timeout(600_000);
  let directory: string | undefined;

  before(async function () {
    const found = await findTree();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    directory = await mkdtemp(join(tmpdir(), "slurm-jobs-"));
    await mkdir(join(directory, "first"));
    const nodes = [node("n-a", { cpus: 2, memoryMib: 1000, hasStorage: true })];
    for (const [name, text] of Object.entries(renderConfig("default", SITE, nodes).files))
      await writeFile(join(directory, "first", name), text);
    await execa(process.execPath, [STAGE, join(directory, "package")]);
    await execa(join(import.meta.dirname, "jobs.sh"), [found.tree, directory]);
  });

  after(() => directory && rm(directory, { recursive: true, force: true }));

  const table = [
    [
      "a batch script shares a private directory with its steps",
      "batch",
      "/var/lib/slurm-tmp/1.10000 ada 700\nkept\n",
    ],
    ["the site's Prolog and Epilog run too", "hooks", "prolog\nepilog\n"],
    ["the directory lasts from step to step on a node without the batch script", "steps", "kept\n"],
    ["another job's directory is not inherited", "inherited", "/var/lib/slurm-tmp/3.10000\n"],
    ["the user's own TMPDIR is kept", "own", "/var/tmp\n"],
    ["so is a subdirectory of the job's", "subdirectory", "/var/lib/slurm-tmp/5.10000/sub\n"],
    ["the user cannot move the directory", "links", "fixed\n"],
    ["no cleanup follows a symbolic link", "precious", "intact\nintact\n"],
    ["nothing is left of finished and cancelled jobs", "left", ""],
    ["a package upgrade keeps the directories", "tmpfiles", "99.10000\n"],
    ["a boot removes what a power cut left", "tmpfiles--boot", ""],
    ["a job uses /tmp if its directory cannot be created", "broken", "/tmp\n"],
    ["a job waits while local homes are copied", "copying", "/home/ada\n"],
    ["a job waits until /home is mounted, and then writes its output there", "unmounted", "/home/ada\n"],
    ["root's jobs do not wait for the mount", "root", "ran\n"],
    [
      "slurmd's start waits for the mount",
      "boot",
      "waiting for the shared /home; see journalctl --unit=cluster-os-storage\n",
    ],
    ["but not while a job runs", "restart", ""],
    ["none of this drains the node", "state", "idle\n"],
  ] as const;
  for (const [title, name, output] of table)
    it(title, async () =>
      expect(await readFile(join(directory ?? "", "seen", name), "utf8")).to.equal(output),
    );
});

describe("wait-for-homes", () => {
  it("reads the files that storage-agent writes", async () => {
    const script = join(import.meta.dirname, "../../../infra/deb/cluster-os-slurm/wait-for-homes");
    expect(await readFile(script, "utf8"))
      .to.include(`-e ${HOME_SWITCH_FILE} `)
      .and.include(`-e ${SHARED_HOME_FILE} `);
  });
});
