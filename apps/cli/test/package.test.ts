import { globSync, readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, dirname } from "node:path";
import { bundle } from "@cluster-os/tools/bundle";
import { expect } from "chai";
import { execa } from "execa";
import type { Context } from "../src/cluster/context.ts";
import { runCommandLine } from "../src/command-line/run.ts";
import { listed, loadTree } from "../src/command-line/tree.ts";
import { NODE_COMMANDS } from "../src/commands/table.ts";
import { CHECKOUT_COMMANDS } from "../src/lab/commands.ts";

describe("the cluster-os that nodes install", function () {
  this.timeout(120_000);
  let out: string;
  const run = (...args: string[]) =>
    execa(process.execPath, [join(out, "cli.js"), ...args], { reject: false });

  before(async () => {
    out = await mkdtemp(join(tmpdir(), "cli-bundle-"));
    await bundle(join(import.meta.dirname, "../.."), ["cli"], out);
  });
  after(() => rm(out, { recursive: true }));

  /** The source files in the bundle's files that match `pattern`. esbuild names each in a comment. */
  function sourcesOf(pattern: string): string[] {
    return globSync(join(out, pattern)).flatMap(
      (file) => readFileSync(file, "utf8").match(/^\/\/ \S+\.ts$/gm) ?? [],
    );
  }

  it("contains neither libs/lab nor the lab's commands", () => {
    const sources = sourcesOf("**/*.js");
    expect(sources.join()).to.include("src/commands/status.ts").and.include("libs/std/");
    expect(sources.filter((source) => /\/lab(-pc)?\//.test(source))).to.deep.equal([]);
  });

  it("starts `status` without the Kubernetes client and the other commands", () => {
    const files = new Set(globSync(["cli.js", "chunks/status-*.js"], { cwd: out }));
    for (const file of files)
      for (const [, path = ""] of readFileSync(join(out, file), "utf8").matchAll(
        /(?:from|import) "(\.[^"]+)";/g,
      ))
        files.add(join(dirname(file), path));
    const loaded = [...files].flatMap(sourcesOf).join();
    expect(loaded).to.include("src/commands/status.ts").and.include("libs/std/");
    for (const source of ["libs/kube/src/client/client.ts", "src/commands/user.ts", "libs/backup/"]) {
      expect(sourcesOf("**/*.js").join()).to.include(source);
      expect(loaded).not.to.include(source);
    }
  });

  for (const line of ["lab up", "doctor m1"])
    it(`explains that \`${line}\` needs a checkout`, async () => {
      const { exitCode, stderr } = await run(...line.split(" "));
      expect(exitCode).to.equal(1);
      expect(stderr).to.include("needs a source checkout").and.include("npx cluster-os");
    });

  for (const line of ["help up", "up --help", "help lab", "help lab up", "lab", "lab help", "lab up -h"])
    it(`prints help for \`${line}\`, and exits with 0`, async () => {
      let printed = "";
      const stdout = { columns: 120, write: (text: string) => void (printed += text) };
      expect(await runCommandLine(line.split(" "), { stdout } as unknown as Context, NODE_COMMANDS)).to.equal(
        0,
      );
      expect(printed).to.match(/^usage: cluster-os (up|lab) /);
      expect(printed).to.include("needs a source checkout").and.include("npx cluster-os help");
    });

  it("explains that every command that it lacks needs a checkout", async () => {
    const installed = listed(await loadTree(NODE_COMMANDS)).map(({ name }) => name);
    const lacking = listed(await loadTree(CHECKOUT_COMMANDS)).filter(({ name }) => !installed.includes(name));
    expect(lacking).to.have.length(11);
    for (const { name } of lacking) {
      let printed = "";
      const stderr = { write: (text: string) => void (printed += text) };
      expect(
        await runCommandLine([name, "m1"], { stderr } as unknown as Context, NODE_COMMANDS),
        name,
      ).to.equal(1);
      expect(printed).to.include("needs a source checkout");
    }
  });

  it("prints a manual page with each subcommand and its flags", async () => {
    const { stdout } = await run("help", "--man");
    expect(stdout).to.match(/^\.TH CLUSTER-OS 1 /);
    expect(stdout)
      .to.include("\n.SS cluster\\-os backup restore ")
      .and.include("\n.B \\-\\-ignore\\-space\n");
    expect(stdout).not.to.include("netboot serve");
  });

  it("completes only its own commands", async () => {
    const script = `${(await run("completion", "bash")).stdout}
COMP_WORDS=(cluster-os up) COMP_CWORD=1; _cluster_os; echo "\${COMPREPLY[@]}"`;
    expect(await execa("bash", { input: script })).to.include({ stdout: "upgrade", stderr: "" });
  });
});
