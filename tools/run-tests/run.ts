/** The two ways in which a stage runs a program. */
import { execa } from "execa";
import { root, toolEnv } from "./workspace.ts";

interface RunOptions {
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** Runs a program and resolves to its exit code. */
export type Run = (program: string, args: readonly string[], options?: RunOptions) => Promise<number>;

/** The output goes to the terminal as it is written. */
export const runInForeground: Run = async (program, args, options = {}) => {
  const result = await execa(program, args, { ...common(options), stdout: "inherit", stderr: "inherit" });
  if (result.exitCode === undefined) console.error(result.shortMessage);
  return result.exitCode ?? 1;
};

/** The output is passed to `print` when the process has exited. At niceness 19 it gets only the CPU time that others leave. */
export function runInBackground(print: (output: string) => void, niceness: number): Run {
  return async (program, args, options = {}) => {
    const result = await execa("nice", ["-n", String(niceness), program, ...args], {
      ...common(options),
      all: true,
    });
    print(result.all);
    return result.exitCode ?? 1;
  };
}

function common({ cwd = root, env = {} }: RunOptions) {
  return { cwd, env: { ...toolEnv, ...env }, stdin: "ignore", reject: false } as const;
}
