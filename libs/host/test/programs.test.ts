import { expect } from "chai";
import { runProgram, tryProgram } from "../src/index.ts";

const failure = (promise: Promise<unknown>) =>
  promise.then(
    () => "no error",
    (error: Error) => error.message,
  );

describe("programs", () => {
  it("pass input and the environment", async () => {
    const output = await runProgram("sh", ["-c", 'echo "$LC_ALL $A $(cat)"'], {
      input: "in",
      env: { A: "a" },
    });
    expect(output).to.equal("C a in");
  });

  it("report an exit code as a result or as an error", async () => {
    const args = ["-c", "echo why >&2; exit 3"];
    expect(await tryProgram("sh", args)).to.deep.equal({ exitCode: 3, stdout: "", stderr: "why" });
    expect(await failure(runProgram("sh", args))).to.equal("sh failed: why");
  });

  it("reject if the program is missing or killed", async () => {
    expect(await failure(tryProgram("no-such-program", []))).to.include("ENOENT");
    expect(await failure(tryProgram("sh", ["-c", "kill -9 $$"]))).to.equal("sh failed: SIGKILL");
  });

  it("reject at the timeout and on abort", async () => {
    expect(await failure(runProgram("sleep", ["600"], { timeoutMs: 20 }))).to.equal(
      "sleep did not finish within 0.02 s",
    );
    const stopping = new AbortController();
    const running = failure(runProgram("sleep", ["600"], { signal: stopping.signal }));
    stopping.abort(new Error("stopping"));
    expect(await running).to.equal("stopping");
  });
});
