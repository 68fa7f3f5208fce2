import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { environmentPrefix, environmentStorePath } from "@cluster-os/api";
import { expect } from "chai";
import { asArm64, asUser, desire, makeVersion, NEW, newNode, OLD, settle } from "./node.ts";

const makeArmVersion = (id: string) =>
  makeVersion(id, {
    directory: environmentStorePath(id, "arm64"),
    platform: "linux-aarch64",
    content: "ARM",
  });
const login = (script: string) => asUser("bash", "-lc", script);

describe("a cluster with two architectures", () => {
  beforeEach(newNode);

  it("mounts the node's own image at the version's path", async () => {
    await makeVersion(NEW, { content: "x86" });
    await desire([await makeArmVersion(NEW)]);
    await asArm64(settle);
    expect(await readFile(`${environmentPrefix(NEW)}/conda-meta/tool-1.0-0.json`, "utf8")).to.equal("ARM");
  });

  it("never mounts an image of the other architecture", async () => {
    await desire([await makeVersion(NEW, { platform: "linux-aarch64" })]);
    expect((await settle()).images[0]?.state).to.equal("Failed");
  });

  it("explains what only the other architecture has", async () => {
    const environments = ["science", "gpu"].map((name) => ({
      name,
      default: OLD,
      versions: [OLD],
      kernel: true,
    }));
    await desire([await makeArmVersion(NEW)], { foreign: { environments, imageIds: [OLD], remove: [] } });
    await asArm64(settle);
    for (const command of [
      "module load gpu",
      "conda activate gpu",
      "/opt/cluster-os/run gpu true",
      `module load science/${OLD}`,
    ])
      expect((await login(command)).replaceAll(/\s+/g, " ")).to.match(
        /not available on aarch64 nodes.*env show.*exit 1$/,
      );
    expect(await login("module load science && which-version")).to.equal(NEW);
    expect(await readFile("/opt/cluster-os/jupyter/kernels/gpu/kernel.json", "utf8")).to.include(
      "gpu (not available",
    );
    const startTask = (id: string) =>
      asUser("env", `CONDA_PREFIX=${environmentPrefix(id)}`, "/usr/lib/cluster-os/libexec/module-defaults");
    expect(await startTask(OLD)).to.include("which is not on this node");
    expect(await startTask(NEW)).not.to.include("warning");
  });

  it("deletes the stored images of an architecture without nodes, and keeps its own", async () => {
    await makeArmVersion(NEW);
    const remove = [{ id: NEW, at: "2999-01-01T00:00:00Z", architecture: "arm64" as const }];
    await desire([await makeVersion(NEW)], { foreign: { environments: [], imageIds: [], remove } });
    await settle();
    expect([environmentStorePath(NEW), environmentStorePath(NEW, "arm64")].map(existsSync)).to.deep.equal([
      true,
      false,
    ]);
  });
});
