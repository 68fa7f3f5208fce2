import { existsSync, globSync, readdirSync, readFileSync } from "node:fs";
import { mkdir, mkdtemp, readFile, rm, stat, utimes } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { REPOSITORY } from "../deb/args.ts";

const BUILD = join(import.meta.dirname, "build.sh");
const LISTS = "infra/image/packages";
const HARDWARE = /^(linux-image-|grub|shim-|firmware-)|-microcode$/;

function entriesOf(list: string): readonly string[] {
  const lines = readFileSync(join(REPOSITORY, list), "utf8").split("\n");
  return lines.filter((line) => line !== "" && !line.startsWith("#"));
}

const stickPackages = readdirSync(join(REPOSITORY, LISTS))
  .filter((list) => list !== "ubuntu" && !list.endsWith("-arm64"))
  .flatMap((list) => entriesOf(`${LISTS}/${list}`));
const hardwarePackages = ["", "-amd64"].flatMap((suffix) => entriesOf(`${LISTS}/debian-hardware${suffix}`));

/** Returns the path of a tree, or skips the suite if the tree is not built. */
async function builtTree(context: Mocha.Context, option: string): Promise<string> {
  const { stdout: tree } = await execa(BUILD, [option]);
  if (process.getuid?.() === 0 && existsSync(tree)) return tree;
  console.log("      skipped: needs root, and a tree of tools/root-tree/build.sh");
  return context.skip();
}

async function packagesOf(tree: string) {
  const status = await readFile(join(tree, "var/lib/dpkg/status"), "utf8");
  const matches = status.matchAll(/^Package: (\S+)\n(?:\w+: yes\n)*Status: install ok installed$/gm);
  return new Set([...matches].map(([, name]) => name));
}

describe("the lab's package lists", () => {
  it("leave out exactly the stick's kernel, boot loaders and firmware", () => {
    expect(hardwarePackages).to.have.members(stickPackages.filter((name) => HARDWARE.test(name)));
  });

  it("add no test tool that the stick has or that a Cluster-OS package depends on", () => {
    const requested = globSync("infra/deb/*/control", { cwd: REPOSITORY })
      .flatMap(entriesOf)
      .filter((line) => /^(Depends|Recommends):/.test(line))
      .flatMap((line) => line.split(/[\s,|]+/));
    expect(requested).to.include("chrony");
    const shipped = new Set([...stickPackages, ...requested]);
    expect(entriesOf("infra/lab/test-tools").filter((name) => shipped.has(name))).to.deep.equal([]);
  });
});

describe("the lab's tree", () => {
  let tree = "";
  before(async function () {
    tree = await builtTree(this, "--path");
  });

  it("has every package of the stick except the kernel, boot loaders and firmware", async () => {
    const installed = await packagesOf(tree);
    expect(stickPackages.filter((name) => !installed.has(name))).to.have.members(hardwarePackages);
  });

  it("has no test tool that a package of the stick depends on", async function () {
    const installed = await packagesOf(await builtTree(this, "--base-path"));
    expect(entriesOf("infra/lab/test-tools").filter((name) => installed.has(name))).to.deep.equal([]);
  });

  it("has no identity and no config file", async () => {
    const files = ["etc/ssh/ssh_host_*", "etc/munge/munge.key", "etc/cluster-os/*"];
    expect(globSync(files, { cwd: tree })).to.deep.equal([]);
    expect(await readFile(join(tree, "etc/machine-id"), "utf8")).to.equal("");
  });
});

describe("derive.sh", function () {
  this.timeout(180_000);
  let base = "";
  let directory = "";
  before(async function () {
    base = await builtTree(this, "--packages-path");
    // Hard links need the same file system.
    directory = await mkdtemp(join(base, "../../derive-test."));
  });
  after(() => directory && rm(directory, { recursive: true }));

  it("shares unchanged files with the base, and leaves the base unchanged", async () => {
    const out = join(directory, "tree");
    const issue = await readFile(join(base, "etc/issue"), "utf8");
    const changes = "echo more >>/etc/issue && rm /usr/bin/tac && chmod 700 /usr/bin/yes";
    await execa(join(import.meta.dirname, "derive.sh"), [base, out, "sh", "-c", changes]);
    const inspectTree = async (tree: string) => ({
      issue: await readFile(join(tree, "etc/issue"), "utf8"),
      hasTac: existsSync(join(tree, "usr/bin/tac")),
      mode: (await stat(join(tree, "usr/bin/yes"))).mode & 0o777,
      inode: (await stat(join(tree, "usr/bin/bash"))).ino,
    });
    const { inode, ...original } = await inspectTree(base);
    expect(original).to.deep.equal({ issue, hasTac: true, mode: 0o755 });
    expect(await inspectTree(out)).to.deep.equal({
      issue: `${issue}more\n`,
      hasTac: false,
      mode: 0o700,
      inode,
    });
    expect(readdirSync(directory)).to.deep.equal(["tree"]);
  });
});

describe("the cache of trees", function () {
  this.timeout(60_000);
  let cache = "";
  before(async function () {
    if (process.getuid?.() !== 0) {
      console.log("      skipped: needs root");
      return this.skip();
    }
    cache = await mkdtemp(join(tmpdir(), "root-tree-"));
  });
  after(() => cache && rm(cache, { recursive: true }));

  it("keeps the current trees, and others for a day after their last use", async () => {
    const build = async (...args: readonly string[]): Promise<string> =>
      (await execa(BUILD, args, { env: { CLUSTER_OS_CACHE: cache } })).stdout;
    const current = await Promise.all(
      ["--path", "--base-path", "--packages-path"].map((option) => build(option)),
    );
    const recent = join(cache, "root-tree", `lab-${"a".repeat(64)}`);
    const outdated = join(cache, "root-tree", `lab-${"b".repeat(64)}`);
    for (const tree of [...current, recent, outdated]) {
      const used = Date.now() / 1000 - (tree === recent ? 23 : 25) * 3600;
      await mkdir(tree, { recursive: true });
      await utimes(tree, used, used);
    }
    expect(await build()).to.equal(current[0]);
    expect(globSync(join(cache, "root-tree/*"))).to.have.members([...current, recent]);
  });
});
