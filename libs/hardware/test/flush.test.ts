import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { timeFlushes } from "../src/index.ts";

describe("timeFlushes", () => {
  let directory = "";
  before(async () => (directory = await mkdtemp(join(tmpdir(), "cluster-os-flush-"))));
  after(() => rm(directory, { recursive: true }));

  it("stops at the first fast flush", async () => {
    expect(await timeFlushes(directory, Infinity)).to.have.length(1);
  });

  it("is bounded when no flush is fast, and leaves no file", async () => {
    expect((await timeFlushes(directory, 0)).length).to.be.within(1, 16);
    expect(await readdir(directory)).to.deep.equal([]);
  });

  it("reports nothing for a directory that cannot be written", async () => {
    expect(await timeFlushes(join(directory, "missing"), 0)).to.deep.equal([]);
  });
});
