import { expect } from "chai";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { text } from "node:stream/consumers";

const MAIN = join(import.meta.dirname, "../src/lab/main.ts");

describe("the cluster-os program", function () {
  this.timeout(120_000);

  for (const [closed, open, args, exitCode] of [
    ["stdout", "stderr", ["help"], 0],
    ["stderr", "stdout", ["no-such-command"], 2],
  ] as const) {
    it(`keeps its exit code and prints no stack trace when the reader of ${closed} has gone`, async () => {
      const child = spawn(process.execPath, ["--conditions=@cluster-os/source", MAIN, ...args]);
      child[closed].destroy();
      const [printed] = await Promise.all([text(child[open]), once(child, "exit")]);
      expect({ printed, exitCode: child.exitCode }).to.deep.equal({ printed: "", exitCode });
    });
  }
});
