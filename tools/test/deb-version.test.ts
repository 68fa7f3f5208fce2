import { spawnSync } from "node:child_process";
import { mkdir, mkdtemp, readFile, rm, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { pack } from "../deb/dpkg.ts";
import { withVersion } from "../deb/stamp.ts";
import { unitsOf } from "../deb/units.ts";
import { readVersions } from "../deb/version.ts";

const FIRST_COMMIT = new Date("2026-03-14T09:30:00Z");
const SOURCE = "libs/a/src/a.ts";
const SETTINGS = [
  "user.name=test",
  "user.email=test@example.org",
  "commit.gpgsign=false",
  "tag.gpgsign=false",
];

function expectAscending(versions: readonly string[]): void {
  for (const [at, newer] of versions.slice(1).entries()) {
    const args = ["--compare-versions", versions[at] ?? "", "lt", newer];
    expect(spawnSync("dpkg", args).status, args.join(" ")).to.equal(0);
  }
}

describe("deb: versions", () => {
  let directory = "";
  let edits = 0;

  const git = (args: readonly string[], env = {}) =>
    execa("git", [...SETTINGS.flatMap((one) => ["-c", one]), ...args], { cwd: directory, env });
  const version = async (repository = directory) => (await readVersions(repository)).of("cluster-os");
  const later = (seconds: number) => new Date(FIRST_COMMIT.getTime() + seconds * 1000);

  /** Each edit changes the length, because Git treats a file with the same size and mtime as unchanged. */
  async function edit(file: string, seconds: number, text = "x".repeat((edits += 1))): Promise<void> {
    await mkdir(dirname(join(directory, file)), { recursive: true });
    await writeFile(join(directory, file), text);
    await utimes(join(directory, file), later(seconds), later(seconds));
  }

  async function commit(file: string, seconds: number, text?: string): Promise<string> {
    await edit(file, seconds, text);
    await git(["add", "--all"]);
    await git(["commit", "--message=change"], { GIT_COMMITTER_DATE: later(seconds).toISOString() });
    return version();
  }

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "deb-version-"));
    await git(["init"]);
    await commit("package.json", 0, '{ "version": "0.2.0" }');
  });

  afterEach(() => rm(directory, { recursive: true }));

  it("increase with every commit, even within a second or with a clock that is behind", async () => {
    const first = await version();
    expect(first).to.equal("0.2.0~dev.20260314093000.1");
    const next = [await commit(SOURCE, 0), await commit(SOURCE, 60), await commit(SOURCE, -3600)];
    expectAscending(["0.1.0", first, ...next, "0.2.0"]);
  });

  it("increase with edits, and again when they are committed", async () => {
    const versions = [await commit(SOURCE, 0)];
    for (const [at, file] of [SOURCE, SOURCE, "libs/a/src/new.ts"].entries()) {
      await edit(file, at);
      versions.push(await version());
    }
    versions.push(await commit(SOURCE, 2));
    await rm(join(directory, SOURCE));
    expectAscending([...versions, await version()]);
  });

  it("equal the release version at its tag, and are higher after it", async () => {
    const before = await version();
    await git(["tag", "v0.2.0"]);
    expect(await version()).to.equal("0.2.0");
    const after = await commit(SOURCE, 1);
    expectAscending([before, "0.2.0", after, await commit("package.json", 2, '{ "version": "0.2.1" }')]);
  });

  it("do not change with tests and documents, or in a fresh clone", async () => {
    const before = await commit(SOURCE, 1);
    for (const file of ["docs/a.txt", "libs/a/README.md", "libs/a/test/golden/a", "tools/test/a.ts"])
      expect(await commit(file, 2), file).to.equal(before);
    await git(["clone", ".", "clone"]);
    expect(await version(join(directory, "clone"))).to.equal(before);
  });

  it("of Kubernetes change with the build, and not with our programs", async () => {
    const kubernetes = async () => (await readVersions(directory)).of("cluster-os-kubernetes");
    const before = await kubernetes();
    await commit(SOURCE, 1);
    expect(await kubernetes()).to.equal(before);
    await commit("tools/kube/go.mod", 2);
    expectAscending([before, await kubernetes()]);
  });

  it("come from the files' time in a source archive", async () => {
    await rm(join(directory, ".git"), { recursive: true });
    expect(await version()).to.equal("0.2.0~dev.20260314093000.0");
  });

  it("are set in a finished package reproducibly, without a change to its contents or scripts", async () => {
    const name = "cluster-os-jupyter";
    const [built, stamped] = [join(directory, "built.deb"), join(directory, "stamped.deb")];
    await edit("root/etc/file", 0);
    const root = join(directory, "root");
    await pack({
      name,
      version: "0.2.0",
      kubernetes: undefined,
      units: await unitsOf(name),
      root,
      file: built,
    });
    const show = async (...args: readonly string[]) => (await execa("dpkg-deb", args)).stdout;
    // The control archive needs padding if its size is odd.
    for (const wanted of ["0.2.0~dev.1", "0.2.0~dev.12", "0.2.0~dev.123", "0.2.0~dev.1234"]) {
      await writeFile(stamped, await withVersion(built, wanted));
      expect(await show("--field", stamped)).to.equal(
        (await show("--field", built)).replaceAll("0.2.0", wanted),
      );
      expect(await show("--fsys-tarfile", stamped)).to.equal(await show("--fsys-tarfile", built));
    }
    for (const file of ["postinst", "conffiles"])
      expect(await show("--info", stamped, file)).to.equal(await show("--info", built, file));
    expect((await withVersion(built, "0.2.0~dev.1234")).equals(await readFile(stamped))).to.equal(true);
  });
});
