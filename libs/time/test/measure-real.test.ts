import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { Timeouts } from "@cluster-os/std";
import { measureClock } from "../src/drivers/measure-clock.ts";

const BUILD_TREE = join(import.meta.dirname, "../../../tools/root-tree/build.sh");
const SCRIPT = join(import.meta.dirname, "clock-ahead.sh");

describe("measureClock with a real chronyd", function () {
  this.timeout(60_000);
  let tree = "";
  before(async function () {
    tree = (await execa(BUILD_TREE, ["--path"])).stdout;
    if (process.getuid?.() === 0 && existsSync(tree)) return;
    console.log("      skipped: needs root, and a tree of tools/root-tree/build.sh");
    this.skip();
  });
  const measure = (source: string) =>
    measureClock([source], new AbortController().signal, Timeouts.DEFAULT, [SCRIPT, tree]);

  it("finds a clock 14 hours ahead", async () => {
    expect(await measure("127.0.0.1")).to.be.closeTo(14 * 3_600_000, 60_000);
  });

  it("returns undefined if no source responds", async () => {
    expect(await measure("127.0.0.2")).to.equal(undefined);
  });
});
