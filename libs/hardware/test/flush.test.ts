import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { timeFlushes } from "../src/index.ts";

describe("timeFlushes", () => {
  let folder = "";
  before(async () => (folder = await mkdtemp(join(tmpdir(), "cluster-os-flush-"))));
  after(() => rm(folder, { recursive: true }));

  it("stops at the first fast flush", async () => {
    expect(await timeFlushes(folder, Infinity)).to.have.length(1);
  });

  it("is bounded when no flush is fast, and leaves no file", async () => {
    expect((await timeFlushes(folder, 0)).length).to.be.within(1, 16);
    expect(await readdir(folder)).to.deep.equal([]);
  });

  it("reports nothing for a folder that cannot be written", async () => {
    expect(await timeFlushes(join(folder, "missing"), 0)).to.deep.equal([]);
  });
});
