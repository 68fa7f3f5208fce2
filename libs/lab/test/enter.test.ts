import { expect } from "chai";
import { runProgram } from "../src/drivers/enter.ts";

describe("runProgram", function () {
  this.timeout(60_000);

  for (const [script, exitCode] of [
    ["exit 0", 0],
    ["exit 3", 3],
    ["kill -HUP $$", 129],
    ["kill -KILL $$", 137],
    ["kill -USR1 $$", 138],
    ["kill -TERM $$", 143],
  ] as const)
    it(`reports \`${script}\` as exit code ${exitCode}`, async () => {
      expect(await runProgram("the host", "/bin/sh", ["-c", script], {})).to.include({ exitCode });
    });
});
