/**
 * An Nx executor for ESLint and tsc. Nx caches the result per project, but all projects without a result are checked by one
 * process, because loading TypeScript and the shared declarations takes longer than checking most projects.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";

export interface BatchOptions {
  readonly program: string;
  readonly args: readonly string[];
  readonly directory: string;
}

interface Context {
  readonly root: string;
}

interface Result {
  readonly success: boolean;
  readonly terminalOutput: string;
}

/** Checks one project, for `nx run --batch=false`. */
export async function runOne(options: BatchOptions, { root }: Context): Promise<Result> {
  return run(options, [options.directory], root);
}

/** Checks the given tasks, keyed by id. If a program fails, all of its tasks fail, so none of them is cached. */
export async function runBatch(
  _graph: unknown,
  tasks: Readonly<Record<string, BatchOptions>>,
  _overrides: unknown,
  { root }: Context,
): Promise<Record<string, Result>> {
  const results: Record<string, Result> = {};
  const groups = Map.groupBy(Object.entries(tasks), ([, { program, args }]) => [program, ...args].join("\0"));
  for (const group of groups.values()) {
    const [first] = group;
    if (first === undefined) continue;
    const directories = group.map(([, { directory }]) => directory);
    const result = run(first[1], directories, root);
    for (const [id] of group) results[id] = result;
  }
  return results;
}

function run({ program, args }: BatchOptions, directories: readonly string[], root: string): Result {
  const { status, error } = spawnSync(join(root, "node_modules/.bin", program), [...args, ...directories], {
    cwd: root,
    stdio: ["ignore", "inherit", "inherit"],
  });
  return { success: status === 0, terminalOutput: error?.message ?? "" };
}
