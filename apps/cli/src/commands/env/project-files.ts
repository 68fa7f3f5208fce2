/** Chooses the files of a Python project that are sent. It runs no git, which would obey the directory's configuration as root. */
import { existsSync } from "node:fs";
import { lstat, readdir, realpath } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { openFileWithoutLinks } from "@cluster-os/std/drivers";
import ignore, { type Ignore } from "ignore";

const MAX_ENTRIES = 50_000;
const NEVER_SENT = ignore().add([
  ...["__pycache__", "node_modules", "*.egg-info", "/build/", "/dist/", "/*.bundle", "/*.bundle.part"],
  ...[
    "*.env",
    "*.key",
    "*.p12",
    "*.pfx",
    "*.ppk",
    "*kubeconfig",
    "cluster-os.yaml",
    "kaggle.json",
    "token.txt",
    "token.json",
  ],
  ...["json", "yaml", "yml", "toml", "txt"].flatMap((type) => [`*secret*.${type}`, `*credentials*.${type}`]),
]);
const PRIVATE_KEY = /-BEGIN [A-Z0-9 ]{0,20}PRIVATE KEY( BLOCK)?-+(\s|\\n)+[\w+/]/;

interface Rules {
  readonly directory: string;
  readonly patterns: Ignore;
}

/** Paths are relative to the project's directory. */
export interface Project {
  /** With their sizes, and the file to read: itself, or the target of a link. */
  readonly files: Map<string, { readonly size: number; readonly source: string }>;
  readonly leftOut: string[];
}

/** `root` is a path without links. */
export async function listProject(root: string): Promise<Project> {
  const { files, leftOut }: Project = { files: new Map(), leftOut: [] };
  const links: string[] = [];
  let count = 0;
  const walk = async (directory: string, inherited: readonly Rules[]): Promise<void> => {
    const rules = [...inherited, ...(await rulesIn(directory))];
    for (const entry of (await readdir(directory)).sort()) {
      if (++count > MAX_ENTRIES) throw new Error(`it has more than ${MAX_ENTRIES} files`);
      const path = join(directory, entry);
      const [name, found] = [relative(root, path), await lstat(path)];
      const end = found.isDirectory() ? "/" : "";
      if (entry.startsWith(".") || NEVER_SENT.ignores(name + end) || isIgnored(path, end, rules))
        leftOut.push(name);
      else if (found.isSymbolicLink()) links.push(name);
      else if (found.isDirectory() && !isEnvironment(path)) await walk(path, rules);
      else if (found.isFile() && !(await hasPrivateKey(path)))
        files.set(name, { size: found.size, source: name });
      else leftOut.push(name);
    }
  };
  await walk(root, await rulesAbove(root));
  // A link is sent as a copy, and only if its target is sent too.
  for (const name of links) {
    const target = files.get(relative(root, await realpath(join(root, name)).catch(() => root)));
    if (target === undefined) leftOut.push(name);
    else files.set(name, target);
  }
  return { files, leftOut: leftOut.filter((name) => !name.endsWith("__pycache__")) };
}

async function rulesIn(directory: string): Promise<Rules[]> {
  const rules: Rules[] = [];
  for (const path of [".git/info/exclude", ".gitignore"].map((name) => join(directory, name))) {
    await using file = await openFileWithoutLinks(path).catch((error: NodeJS.ErrnoException) => {
      // Without the rules of an unreadable file, too much would be sent.
      if (error.code === "EACCES" || error.code === "EIO") throw error;
      return undefined;
    });
    if (file)
      rules.push({ directory, patterns: ignore({ ignorecase: false }).add(await file.readFile("utf8")) });
  }
  return rules;
}

/** The rules of the repository around a directory, except those that exclude the directory itself. */
async function rulesAbove(root: string): Promise<Rules[]> {
  const rules: Rules[] = [];
  for (let directory = root; !existsSync(join(directory, ".git")); directory = dirname(directory)) {
    if (directory === "/") return [];
    rules.unshift(...(await rulesIn(dirname(directory))));
  }
  return rules.filter((one) => !isIgnored(root, "/", [one]));
}

/** The innermost file that mentions the path decides. */
function isIgnored(path: string, end: string, rules: readonly Rules[]): boolean {
  const results = rules.map(({ directory, patterns }) => patterns.test(relative(directory, path) + end));
  return results.findLast(({ ignored, unignored }) => ignored || unignored)?.ignored === true;
}

function isEnvironment(directory: string): boolean {
  return ["pyvenv.cfg", "conda-meta"].some((name) => existsSync(join(directory, name)));
}

async function hasPrivateKey(path: string): Promise<boolean> {
  await using file = await openFileWithoutLinks(path);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(16_384));
  return PRIVATE_KEY.test(buffer.toString("latin1", 0, bytesRead));
}
