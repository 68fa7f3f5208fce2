import { existsSync } from "node:fs";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { renderConfig } from "@cluster-os/slurm";
import { expect } from "chai";
import { execa } from "execa";

const REPOSITORY = resolve(import.meta.dirname, "../../..");

async function prepareSlurm(directory: string): Promise<void> {
  await mkdir(join(directory, "first"));
  for (const [name, text] of Object.entries(renderConfig("default", {}, []).files))
    await writeFile(join(directory, "first", name), text);
  await execa(process.execPath, [
    join(REPOSITORY, "tools/deb/network-defaults.ts"),
    join(directory, "package"),
  ]);
}

describe("environments on Debian, with real mounts, Lmod, sshd and SLURM", function () {
  this.timeout(600_000);
  let tree: string;

  before(async function () {
    tree =
      process.env["SLURM_TREE"] ??
      (await execa(join(REPOSITORY, "tools/root-tree/build.sh"), ["--path"])).stdout;
    if (process.getuid?.() === 0 && existsSync(tree) && existsSync("/dev/loop-control")) return;
    console.log("      skipped: needs root, loop devices, and a tree of tools/root-tree/build.sh");
    this.skip();
  });

  for (const suite of [
    "images",
    "settled",
    "builds",
    "shells",
    "sessions",
    "user-packages",
    "architectures",
  ]) {
    it(`passes ${suite}.suite.ts`, async () => {
      const directory = await mkdtemp(join(tmpdir(), "environments-"));
      try {
        if (suite === "sessions") await prepareSlurm(directory);
        const env = {
          NODE: process.execPath,
          SUITE: join(import.meta.dirname, `${suite}.suite.ts`),
          TMPDIR: "/tmp",
        };
        const { exitCode, all } = await execa(join(import.meta.dirname, "on-debian.sh"), [tree, directory], {
          env,
          reject: false,
          all: true,
          killSignal: "SIGKILL",
        });
        expect(exitCode, all).to.equal(0);
        expect(all).to.match(/[1-9]\d* passing/);
      } finally {
        await rm(directory, { recursive: true, force: true });
      }
    });
  }
});
