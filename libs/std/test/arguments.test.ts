import { spawnSync } from "node:child_process";
import { expect } from "chai";

const PROGRAM = `
  import { readArguments } from "${new URL("../src/drivers/arguments.ts", import.meta.url).href}";
  const options = { runs: { type: "string", default: "5" }, quick: { type: "boolean" } };
  console.log(readArguments({ options }).values.runs);
`;

function run(...args: readonly string[]) {
  return spawnSync(process.execPath, ["--input-type=module", "--eval", PROGRAM, "--", ...args], {
    encoding: "utf8",
  });
}

describe("readArguments", () => {
  it("parses valid arguments", () => {
    expect(run("--runs", "7")).to.include({ status: 0, stdout: "7\n" });
  });

  for (const wrong of ["--rusn", "--runs", "stray"]) {
    it(`reports ${wrong} and lists the options`, () => {
      const { status, stderr } = run(wrong);
      const [reason, ...rest] = stderr.trimEnd().split("\n");
      expect(status).to.equal(2);
      expect(reason).to.include(wrong);
      expect(rest).to.deep.equal(["The options are:", "  --runs VALUE (default: 5)", "  --quick"]);
    });
  }
});
