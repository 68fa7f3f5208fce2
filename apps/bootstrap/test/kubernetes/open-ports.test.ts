import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { readOpenPorts } from "../../src/kubernetes/open-ports.ts";

describe("the ports that may reach NodePort Services", () => {
  it("are those of the config file and of this node's cluster", async () => {
    const folder = await mkdtemp(join(tmpdir(), "open-ports-"));
    const settings = { clusterConfigurationPath: join(folder, "cluster-configuration.json") };
    const firstPorts = async (clusterId: string) =>
      (await readOpenPorts(["443/tcp"], settings, clusterId)).map(({ first }) => first);
    try {
      expect(await firstPorts("a")).to.deep.equal([443]);
      await writeFile(join(folder, "open-ports.json"), '{"clusterId":"a","openPorts":["30080/tcp"]}');
      expect(await firstPorts("a")).to.deep.equal([443, 30080]);
      expect(await firstPorts("b")).to.deep.equal([443]);
    } finally {
      await rm(folder, { recursive: true });
    }
  });
});
