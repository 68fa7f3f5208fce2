import { join } from "node:path";
import { execa } from "execa";

/** The repository's root directory. */
export const root = join(import.meta.dirname, "../..");

/** The environment in which `node` and every tool is the one this workspace installed. */
export const toolEnv = {
  ...process.env,
  PATH: `${join(root, "node_modules/.bin")}:${process.env["PATH"] ?? ""}`,
  NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"] ?? join(root, "node_modules/.cache/node"),
};

export interface Project {
  readonly name: string;
  /** Relative to the root. */
  readonly directory: string;
  /** What Nx can run in it. */
  readonly targets: Readonly<Record<string, { readonly outputs?: readonly string[] }>>;
}

interface Graph {
  readonly graph: {
    readonly nodes: Readonly<
      Record<string, { readonly data: { readonly root: string; readonly targets: Project["targets"] } }>
    >;
  };
}

/** Every project of the workspace, as Nx sees it. */
export async function listProjects(): Promise<readonly Project[]> {
  const { stdout } = await execa("nx", ["graph", "--print"], { cwd: root, env: toolEnv });
  const { nodes } = (JSON.parse(stdout) as Graph).graph;
  return Object.entries(nodes).map(([name, { data }]) => ({
    name,
    directory: data.root,
    targets: data.targets,
  }));
}

/** Where tools/test/reporter.cjs leaves a target's counts: the target's output of such a name, or the default file. */
export function resultsFile({ directory, targets }: Project, target: string): string {
  const output = targets[target]?.outputs?.find((path) => path.endsWith("-results.json"));
  return join(root, (output ?? "{projectRoot}/dist/test-results.json").replace("{projectRoot}", directory));
}
