import { mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import {
  extractRelease,
  LAST_RELEASE,
  releasedPackages,
  writeBundleOf,
} from "@cluster-os/tools/released-packages";

describe("the released packages", () => {
  let directory = "";

  beforeEach("a repository without the release", async () => {
    directory = await mkdtemp(join(tmpdir(), "released-packages-"));
    await execa("git", ["init", "--quiet", directory]);
  });

  afterEach(() => rm(directory, { recursive: true }));

  it("cannot be built without the commit, and the error explains how to get it", async () => {
    const error = await releasedPackages(directory, LAST_RELEASE, directory).catch((error: unknown) => error);
    expect(String(error)).to.include(LAST_RELEASE.commit).and.include("git fetch --unshallow");
    expect(await readdir(directory)).to.deep.equal([".git"]);
  });

  it("are built with the checkout's small Debian tree", async () => {
    const git = execa({ cwd: directory });
    const script = "tools/root-tree/build.sh";
    const write = (word: string) =>
      writeFile(join(directory, script), `#!/bin/sh\necho ${word} "$@"\n`, { mode: 0o755 });
    await mkdir(join(directory, "tools/root-tree"), { recursive: true });
    await write("released");
    await git`git add tools`;
    await git`git -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false commit --message=release`;
    await write("current");
    await extractRelease(directory, "HEAD", join(directory, "source"));
    const extracted = join(directory, "source", script);
    expect((await execa(extracted)).stdout).to.equal("current --packages");
    expect((await execa(extracted, ["--packages-path"])).stdout).to.equal("current --packages-path");
  });

  it("are bundled by the release's own tool", async function () {
    this.timeout(120_000);
    const [deb, bundle] = [join(directory, "core.deb"), join(directory, "test.bundle")];
    await mkdir(join(directory, "stage/DEBIAN"), { recursive: true, mode: 0o755 });
    const control =
      "Package: cluster-os\nVersion: 0.2.0\nArchitecture: amd64\nMaintainer: m\nDescription: d\n";
    await writeFile(join(directory, "stage/DEBIAN/control"), control);
    await execa("dpkg-deb", ["--build", join(directory, "stage"), deb]);
    await writeBundleOf(join(import.meta.dirname, "../.."), LAST_RELEASE, bundle, [deb]);
    const { stdout } = await execa("tar", ["--extract", "--to-stdout", `--file=${bundle}`, "manifest.json"]);
    expect(JSON.parse(stdout)).to.include({ version: "0.2.0", upgradesFrom: "0.1.0" });
  });

  it("come from the cache in the order of installation", async () => {
    const cached = join(directory, "release", LAST_RELEASE.commit);
    const suffixes = ["-kubernetes", "", "-slurm", "-storage", "-jupyter", "-environments"];
    const files = suffixes.map((suffix) => join(cached, `cluster-os${suffix}_0.1.0_amd64.deb`));
    await mkdir(cached, { recursive: true });
    for (const file of files) await writeFile(file, "");
    expect(await releasedPackages(directory, LAST_RELEASE, directory)).to.deep.equal(files);
  });
});
