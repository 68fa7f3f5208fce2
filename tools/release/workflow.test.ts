import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { parse } from "yaml";
import { CACHE, REPOSITORY } from "../deb/args.ts";
import { cachedBuild, keyOfFiles } from "../deb/cache.ts";
import { writeFiles } from "./fixture.ts";
import { checkTag } from "./tag.ts";

const DIRECTORY = join(REPOSITORY, ".github/workflows");
const FILES = readdirSync(DIRECTORY).map((name) => join(DIRECTORY, name));
const read = (name: string) => readFileSync(join(DIRECTORY, name), "utf8");

interface Workflow {
  readonly jobs: Record<
    string,
    {
      readonly steps?: readonly { readonly run?: string }[];
      readonly with?: { readonly command: string };
      readonly strategy?: { readonly matrix: { readonly include?: readonly { readonly only: string }[] } };
    }
  >;
}

const JOBS = FILES.flatMap((file) => Object.values((parse(readFileSync(file, "utf8")) as Workflow).jobs));

/** Builds the actionlint that actionlint/go.mod pins, unless it is cached. */
async function actionlint(): Promise<string> {
  const cwd = join(import.meta.dirname, "actionlint");
  const directory = await cachedBuild(join(CACHE, "actionlint"), await keyOfFiles(cwd), async (draft) => {
    const args = [
      "build",
      "-mod=readonly",
      "-trimpath",
      "-o",
      draft,
      "github.com/rhysd/actionlint/cmd/actionlint",
    ];
    await execa("go", args, { cwd, env: { CGO_ENABLED: "0" } });
  });
  return join(directory, "actionlint");
}

describe("the workflows", function () {
  this.timeout(900_000);

  it("pass actionlint", async () => {
    const lint = execa({ cwd: REPOSITORY, reject: false });
    const program = await actionlint();
    expect(await lint(program, FILES)).to.include({ stdout: "", exitCode: 0 });
    const input = read("release.yaml").replace("github.ref_name", "github.tag");
    expect((await lint(program, ["-"], { input })).stdout).to.include('"tag" is not defined');
  });

  it("call only make targets that exist", () => {
    const commands = JOBS.flatMap((job) => job.steps?.map(({ run }) => run) ?? job.with?.command).join("\n");
    const targets = [...commands.matchAll(/\bmake((?: [a-z][a-z0-9-]*)+)/g)].flatMap(([, names = ""]) =>
      names.trim().split(" "),
    );
    expect(targets).to.include.members(["release-sources", "usb", "test-k3s", "packer-build"]);
    const rules = readFileSync(join(REPOSITORY, "Makefile"), "utf8").match(/^[a-z0-9-]+(?=:)/gm);
    expect(rules).to.include.members(targets);
  });

  it("run every power scenario, in jobs whose scenarios exist, accept QEMU and fit into the time limit", async () => {
    const list = async (selectors: string) => {
      const { stdout, stderr } = await execa(
        process.execPath,
        ["--conditions=@cluster-os/source", "run.ts", ...selectors.split(" "), "--list"],
        { cwd: join(REPOSITORY, "e2e"), env: { CLUSTER_OS_DRIVER: "qemu", CLUSTER_OS_VM_ACCEL: "kvm" } },
      );
      expect(stderr).not.to.include("is left out");
      return JSON.parse(stdout) as { name: string; minutes: number }[];
    };
    const selected: string[] = [];
    for (const { only } of JOBS.flatMap(({ strategy }) => strategy?.matrix.include ?? [])) {
      const runs = await list(only);
      selected.push(...runs.map(({ name }) => name));
      // The rest of the 335 minutes is for the builds and for a slow runner.
      expect(
        runs.reduce((sum, { minutes }) => sum + minutes, 0),
        only,
      ).to.be.at.most(200);
    }
    expect(selected).to.include.members((await list("power")).map(({ name }) => name));
  });

  it("give secrets and write permission only to the release", () => {
    const privileged = readdirSync(DIRECTORY).filter((name) =>
      /\bsecrets[.:]|: write|pull_request_target/.test(read(name)),
    );
    expect(privileged).to.deep.equal(["release.yaml"]);
  });
});

describe("the release workflow", function () {
  this.timeout(60_000);

  it("accepts only the tag of package.json's version, on an unchanged checkout", async () => {
    const cwd = mkdtempSync(join(tmpdir(), "cluster-os-tag-"));
    const git = (...args: string[]) =>
      execa("git", ["-c", "user.name=a", "-c", "user.email=a@b", ...args], { cwd });
    const problem = (tag: string) => checkTag(cwd, tag).catch(String);
    try {
      writeFiles(cwd, { "package.json": '{ "version": "1.2.3" }' });
      for (const args of [["init"], ["add", "."], ["commit", "--message=a"]]) await git(...args);
      expect(await problem("v1.2.3")).to.include("development version 1.2.3~dev");
      await git("tag", "v1.2.3");
      expect(await problem("v1.2.3")).to.equal(undefined);
      expect(await problem("v1.2.4")).to.include("must be v1.2.3");
      writeFiles(cwd, { "apps/changed.ts": "" });
      expect(await problem("v1.2.3")).to.include("development version 1.2.3+dev");
    } finally {
      rmSync(cwd, { recursive: true });
    }
  });
});
