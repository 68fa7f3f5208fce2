import { chown, mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { findPackageFiles, findSteps } from "../../../src/upgrades/kubernetes/package-files.ts";

const NAME = "cluster-os-kubernetes";
const MIXED = new Map([
  ["amd64", ["n-1"]],
  ["arm64", ["n-2", "n-3", "n-4", "n-5"]],
]);

describe("the package files of a Kubernetes upgrade", () => {
  let directory = "";
  beforeEach(async () => (directory = await mkdtemp(join(tmpdir(), "package-files-"))));
  afterEach(() => rm(directory, { recursive: true }));

  async function build(suffix: string, architecture: string, version = "v1.35.4"): Promise<string> {
    const [stage, file] = [join(directory, "stage"), join(directory, `${NAME}_1_${suffix}.deb`)];
    const fields = `Architecture: ${architecture}\nKubernetes-Version: ${version}\n`;
    await mkdir(join(stage, "DEBIAN"), { recursive: true, mode: 0o755 });
    await writeFile(
      join(stage, "DEBIAN/control"),
      `Package: ${NAME}\nVersion: 1\n${fields}Maintainer: m\nDescription: d\n`,
    );
    await execa`dpkg-deb -Znone --build ${stage} ${file}`;
    return file;
  }

  it("are one file for each architecture that the cluster has", async () => {
    const [file, other] = [await build("amd64", "amd64"), await build("arm64", "arm64")];
    expect(await findPackageFiles(file, NAME, MIXED)).to.deep.equal({
      file,
      version: "v1.35.4",
      others: new Map([["arm64", other]]),
    });
    expect((await findPackageFiles(file, NAME, new Map([["amd64", ["n-1"]]]))).others.size).to.equal(0);
  });

  it("are rejected if one is missing, or has another architecture or version", async () => {
    const file = await build("amd64", "amd64");
    const problem = (path = file): Promise<unknown> => findPackageFiles(path, NAME, MIXED).catch(String);
    expect(await problem()).to.include(
      `n-2, n-3, n-4 and 1 more, is missing; copy it to ${directory}/${NAME}_1_arm64.deb`,
    );
    await build("arm64", "amd64");
    expect(await problem()).to.include("is for amd64 nodes; use the package for arm64");
    const other = await build("arm64", "arm64", "v1.35.3");
    expect(await problem()).to.include("contains v1.35.3, but");
    expect(await problem(other)).to.include("is for arm64 nodes; use the package for amd64");
  });

  it("include the newest package of each minor version in between", async () => {
    const file = await build("k37_amd64", "amd64", "v1.37.3");
    const problem = () => findSteps(file, NAME, ["v1.35", "v1.36"]).catch(String);
    expect(await problem()).to.include(`${directory} has no ${NAME} package of v1.35 or v1.36`);
    await build("k35_amd64", "amd64", "v1.35.4");
    await build("k36_arm64", "arm64", "v1.36.9");
    await writeFile(join(directory, `${NAME}_damaged.deb`), "not a package");
    expect(await problem()).to.include("package of v1.36;");
    const steps = [
      await build("k35b_amd64", "amd64", "v1.35.12"),
      await build("k36_amd64", "amd64", "v1.36.8"),
    ];
    expect(await findSteps(file, NAME, ["v1.35", "v1.36"])).to.deep.equal(steps);
  });

  it("include none that another user put into the directory", async function () {
    if (process.getuid?.() !== 0) this.skip();
    const [file, other] = [await build("amd64", "amd64"), await build("arm64", "arm64")];
    const step = await build("k34_amd64", "amd64", "v1.34.9");
    for (const path of [other, step]) await chown(path, 1234, 1234);
    expect(await findSteps(file, NAME, ["v1.34"]).catch(String)).to.include("with the same owner");
    expect(await findPackageFiles(file, NAME, MIXED).catch(String)).to.include("with the same owner");
    await chown(file, 1234, 1234);
    expect(await findSteps(file, NAME, ["v1.34"])).to.deep.equal([step]);
  });
});
