import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname, join, relative } from "node:path";

/** The directories of an installed npm package and of everything it depends on, relative to `workspace` and sorted. */
export async function npmClosure(workspace: string, name: string): Promise<readonly string[]> {
  const found = new Set<string>();
  const visit = async (from: string, wanted: string): Promise<void> => {
    const directory = locate(workspace, from, wanted);
    if (found.has(directory)) return;
    found.add(directory);
    const { dependencies = {} } = JSON.parse(await readFile(join(directory, "package.json"), "utf8")) as {
      readonly dependencies?: Readonly<Record<string, string>>;
    };
    for (const dependency of Object.keys(dependencies)) await visit(directory, dependency);
  };
  await visit(workspace, name);
  return [...found].map((directory) => relative(workspace, directory)).sort();
}

function locate(workspace: string, from: string, name: string): string {
  const directory = join(from, "node_modules", name);
  if (existsSync(join(directory, "package.json"))) return directory;
  if (from === workspace) throw new Error(`the npm package ${name} is not installed. Run: make deps`);
  return locate(workspace, dirname(from), name);
}
