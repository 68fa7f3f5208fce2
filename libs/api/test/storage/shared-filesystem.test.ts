import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "chai";
import { parse } from "yaml";
import {
  mayLeave,
  mayStop,
  SharedFilesystemSpec,
  storageBytes,
  storageFeature,
  storageSizeText,
} from "../../src/index.ts";

describe("SharedFilesystem", () => {
  it("accepts the example", async () => {
    const file = join(import.meta.dirname, "../../../../docs/examples/sharedfilesystem.yaml");
    const { spec } = parse(await readFile(file, "utf8")) as { spec: unknown };
    expect(SharedFilesystemSpec.parse(spec)).to.deep.equal(spec);
  });

  const invalid = [
    [{ maxSizePerNode: "1Gi" }, "at least 2Gi"],
    [{ defaultHomeQuota: "50GB" }, "Mi, Gi or Ti"],
    [{ replaceAfter: "5s" }, "at least 30 seconds"],
  ] as const;
  for (const [spec, reason] of invalid)
    it(`rejects ${JSON.stringify(spec)}`, () => {
      expect(SharedFilesystemSpec.safeParse(spec).error?.message).to.include(reason);
    });

  it("reads and writes sizes", () => {
    expect(["3Gi", "8192Mi", "3G", ""].map(storageBytes)).to.deep.equal([
      3 * 2 ** 30,
      2 ** 33,
      undefined,
      undefined,
    ]);
    expect([0, 1536, 320.4 * 2 ** 30].map(storageSizeText)).to.deep.equal(["0", "1.5Ki", "320Gi"]);
  });

  it("blocks no node if there is no file system, and waits for the first status", () => {
    for (const may of [mayStop, mayLeave])
      expect([may(undefined, "n-a", 0).verdict, may({}, "n-a", 0).verdict]).to.deep.equal(["yes", "wait"]);
  });

  it("is in use with files, with files unknown, or with a changed spec", () => {
    const isUsed = (status: object, generation = 1) => {
      const object = {
        apiVersion: "",
        kind: "SharedFilesystem",
        metadata: { name: "default", generation },
        status,
      };
      return storageFeature.useOf(object) !== undefined;
    };
    expect([isUsed({}), isUsed({ fsid: "x", hasUserFiles: false })]).to.deep.equal([false, false]);
    expect([isUsed({ hasUserFiles: true }), isUsed({ fsid: "x" }), isUsed({}, 2)]).to.deep.equal([
      true,
      true,
      true,
    ]);
  });

  it("lets an agent read no other node's Secret", () => {
    const rules = storageFeature
      .agentRules("n-a")
      .namespaced.filter(({ resources }) => resources.includes("secrets"));
    expect(rules.map(({ resourceNames }) => resourceNames)).to.deep.equal([
      ["storage-node-n-a"],
      ["storage-recovery-n-a"],
    ]);
  });
});
