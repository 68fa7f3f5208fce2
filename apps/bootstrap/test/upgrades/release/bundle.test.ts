import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { isOlder } from "../../../src/upgrades/dpkg.ts";
import * as current from "../../../src/upgrades/release/packages/bundle.ts";

const REPOSITORY = join(import.meta.dirname, "../../../../..");
const RELEASE = "2c63ed8dcc461fdff55d581f0813eb5052778259";

describe("a bundle for several architectures", function () {
  this.timeout(120_000);
  let directory = "";
  let released: Pick<typeof current, "readManifest" | "readPackage">;

  /** Copies a file of 0.1.0 to where it finds the workspace's libraries. */
  async function releasedFile(path: string): Promise<string> {
    const { stdout } = await execa({ cwd: REPOSITORY })`git show ${`${RELEASE}:${path}`}`;
    await mkdir(join(directory, path, ".."), { recursive: true });
    await writeFile(join(directory, path), stdout);
    return join(directory, path);
  }

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), "bundle-"));
    await symlink(join(REPOSITORY, "node_modules"), join(directory, "node_modules"));
    await writeFile(join(directory, "package.json"), '{ "type": "module" }');
    released = (await import(
      await releasedFile("apps/bootstrap/src/release/packages/bundle.ts")
    )) as typeof released;
    await mkdir(join(directory, "stage/DEBIAN"), { recursive: true, mode: 0o755 });
    for (const [name, architecture] of [
      ["cluster-os", "amd64"],
      ["cluster-os", "arm64"],
      ["tzdata", "all"],
    ]) {
      const control = `Package: ${name}\nVersion: 0.3.0~dev.1\nArchitecture: ${architecture}\nMaintainer: m\nDescription: d\n`;
      await writeFile(join(directory, "stage/DEBIAN/control"), control);
      await execa({ cwd: directory })`dpkg-deb -Znone --build stage ${`${architecture}.deb`}`;
    }
  });
  after(() => rm(directory, { recursive: true }));

  async function write(
    architectures: readonly string[],
    tool = join(REPOSITORY, "tools/release/bundle.ts"),
  ): Promise<string> {
    const debs = architectures.map((name) => `${name}.deb`);
    await execa(process.execPath, [tool, "test.bundle", ...debs], {
      cwd: directory,
      env: { SIGNING_KEY: "" },
    });
    return join(directory, "test.bundle");
  }

  /** Returns the architectures of the packages that a node extracts. */
  async function extract(reader: typeof released, bundle: string, architecture: string): Promise<string[]> {
    const found = [];
    for (const one of (await reader.readManifest(bundle, directory, directory, architecture)).packages) {
      await reader.readPackage(bundle, one, directory);
      const bytes = await readFile(join(directory, `${one.name}.deb`), "latin1");
      found.push(/^Architecture: (.+)$/m.exec(bytes)?.[1] ?? "");
    }
    return found;
  }

  it("gives each node the packages of its architecture, and those for all", async () => {
    const bundle = await write(["amd64", "arm64", "all"]);
    expect(await extract(current, bundle, "amd64")).to.deep.equal(["amd64", "all"]);
    expect(await extract(current, bundle, "arm64")).to.deep.equal(["arm64", "all"]);
    expect(await extract(released, bundle, "amd64")).to.deep.equal(["amd64", "all"]);
  });

  it("admits every build of the previous minor release, and no older one", async () => {
    const { upgradesFrom } = await released.readManifest(
      await write(["amd64"]),
      directory,
      directory,
      "amd64",
    );
    const versions = ["0.1.0", "0.1.9", "0.2.0~dev.20260314093000.0", "0.2.0"];
    const tooOld = await Promise.all(versions.map((version) => isOlder("/", version, upgradesFrom)));
    expect(tooOld).to.deep.equal([true, true, false, false]);
  });

  it("is rejected by 0.1.0 if it has nothing for amd64", async () => {
    const bundle = await write(["arm64"]);
    expect(await extract(current, bundle, "arm64")).to.deep.equal(["arm64"]);
    expect(await extract(released, bundle, "amd64").catch(String)).to.include("newer format");
  });

  it("is for amd64 if 0.1.0 wrote it", async () => {
    for (const name of ["error", "files", "sign"]) await releasedFile(`tools/release/${name}.ts`);
    const bundle = await write(["amd64"], await releasedFile("tools/release/bundle.ts"));
    expect(await extract(current, bundle, "amd64")).to.deep.equal(["amd64"]);
    expect(await extract(current, bundle, "arm64")).to.deep.equal([]);
  });
});
