import { existsSync, readFileSync, readlinkSync } from "node:fs";
import { expect } from "chai";
import { watchOpenFiles } from "../../src/mount/open-files.ts";
import { TestNode } from "./node.ts";

describe("the watch on open files", () => {
  it("records when the file last worked and when it failed", async () => {
    using test = new TestNode();
    test.now = 1_130_500;
    test.holdOpen = async () => 1000;
    await watchOpenFiles(test.node, "/mount");
    expect(test.probed).to.deep.equal(["hold /mount/system/open-n1"]);
    expect(JSON.parse(readFileSync(`${test.roots.run}/files-lost.json`, "utf8"))).to.deep.equal({
      workedAt: 1000,
      failedAt: 1130,
    });
  });

  it("links to the file for jobs, and clears old write errors at first and after each failure", async () => {
    using test = new TestNode();
    const flushes: number[] = [];
    for (const workedAt of [undefined, undefined, 1000]) {
      test.holdOpen = async () => workedAt;
      await watchOpenFiles(test.node, "/mount");
      flushes.push(test.count(/^sync --file-system \/mount$/));
    }
    expect(flushes).to.deep.equal([1, 1, 2]);
    expect(readlinkSync(`${test.roots.run}/open-file`)).to.equal("/mount/system/open-n1");
  });

  it("records nothing if the file was read to its end, or could not be opened", async () => {
    using test = new TestNode();
    test.holdOpen = async () => undefined;
    await watchOpenFiles(test.node, "/mount");
    test.holdOpen = async () => {
      throw new Error("No space left on device");
    };
    await watchOpenFiles(test.node, "/mount");
    expect(test.probed).to.have.length(2);
    expect(existsSync(`${test.roots.run}/files-lost.json`)).to.equal(false);
  });
});
