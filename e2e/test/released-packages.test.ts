import { mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { RELEASE, releasedPackages } from "../scenarios/compat/released-packages.ts";

describe("the released packages", () => {
  let folder = "";

  beforeEach("a repository without the release", async () => {
    folder = await mkdtemp(join(tmpdir(), "released-packages-"));
    await execa("git", ["init", "--quiet", folder]);
  });

  afterEach(() => rm(folder, { recursive: true }));

  it("cannot be built without the commit, and the error says how to get it", async () => {
    const error = await releasedPackages(folder, RELEASE, folder).catch((error: unknown) => error);
    expect(String(error)).to.include(RELEASE).and.include("git fetch --unshallow");
    expect(await readdir(folder)).to.deep.equal([".git"]);
  });

  it("come from the cache in the order of installation", async () => {
    const cached = join(folder, "release", RELEASE);
    const files = ["cluster-os-kubernetes", "cluster-os", "cluster-os-slurm"].map((name) =>
      join(cached, `${name}_0.1.0_amd64.deb`),
    );
    await mkdir(cached, { recursive: true });
    for (const file of files) await writeFile(file, "");
    expect(await releasedPackages(folder, RELEASE, folder)).to.deep.equal(files);
  });
});
