import { access, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { archiveCluster } from "../../src/departure/dissolution.ts";
import { settingsUnder } from "../../src/settings.ts";

describe("the local state of an abandoned cluster", () => {
  let root: string;
  beforeEach(async () => (root = await mkdtemp(join(tmpdir(), "dissolution-"))));
  afterEach(() => rm(root, { recursive: true }));

  it("is archived on every attempt, except for the files that are needed until the node has left", async () => {
    const settings = settingsUnder({ etc: root, run: root, lib: root, state: root });
    const fill = async (): Promise<void> => {
      for (const path of [
        settings.protocolStatePath,
        settings.clusterConfigurationPath,
        join(settings.snapshotsDirectory, "a.snapshot"),
        join(settings.identityDirectory, "key"),
      ]) {
        await mkdir(dirname(path), { recursive: true });
        await writeFile(path, "kept");
      }
    };
    await fill();
    const first = await archiveCluster(settings, "c0ffee");
    expect((await readdir(first)).sort()).to.deep.equal([
      "cluster-configuration.json",
      "protocol.cbor",
      "snapshots",
    ]);
    expect(await readFile(join(first, "snapshots/a.snapshot"), "utf8")).to.equal("kept");
    await access(settings.protocolStatePath);
    await access(join(settings.identityDirectory, "key"));
    await fill();
    const second = await archiveCluster(settings, "c0ffee");
    expect(await readdir(second)).to.have.length(3);
    expect(await readdir(first)).to.have.length(3);
  });
});
