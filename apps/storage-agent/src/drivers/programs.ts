import { execFile } from "node:child_process";

/** Runs a program. At the timeout it kills it and rejects at once: a process that waits for a dead mount may never exit. */
export function runProgram(program: string, args: readonly string[], timeoutMs?: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const options = { env: { ...process.env, LC_ALL: "C" }, maxBuffer: 2 ** 24 };
    const child = execFile(program, args, options, (error, stdout, stderr) => {
      clearTimeout(timer);
      if (error === null) resolve(stdout);
      else reject(new Error(`${program} failed: ${stderr.trim().slice(-400) || error.message.trim()}`));
    });
    const giveUp = (afterMs: number): void => {
      child.kill("SIGKILL");
      reject(new Error(`${program} did not finish within ${afterMs / 1000} s`));
    };
    const timer = timeoutMs === undefined ? undefined : setTimeout(giveUp, timeoutMs, timeoutMs);
  });
}
