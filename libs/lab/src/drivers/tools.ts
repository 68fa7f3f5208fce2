import { execa } from "execa";
import { LabError } from "../lab-error.ts";

/** A separate Debian tree that provides programs such as QEMU. */
export interface Tools {
  readonly tree: string;
  /** The path of TOOLS_SCRIPT. */
  readonly script: string;
}

/** Returns the command that runs a program of the tree, in a mount namespace where the tree's /usr replaces the host's. */
export function toolCommand({ tree, script }: Tools, argv: readonly string[]): readonly string[] {
  return ["unshare", "--mount", "--propagation=slave", "/bin/sh", script, tree, ...argv];
}

/** Runs a program of the tree and returns its standard output. Throws if it fails. */
export async function runTool(tools: Tools, argv: readonly string[], input?: string): Promise<string> {
  const [program = "", ...args] = toolCommand(tools, argv);
  const { exitCode, stdout, stderr } = await execa(program, args, {
    reject: false,
    cwd: "/",
    ...(input === undefined ? { stdin: "ignore" as const } : { input }),
  });
  if (exitCode === 0) return stdout ?? "";
  throw new LabError(`${argv[0] ?? ""} failed: ${stderr?.trim() ?? ""}`);
}
