/** Lints shell and Python scripts. It needs no Git history, so it also works in a shallow clone or an unpacked archive. */
import { lstatSync, readFileSync } from "node:fs";
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";

const LINTERS = [
  {
    name: /\.(ba)?sh$/,
    shebang: /^#!.*\b(ba|da)?sh\b/,
    program: "shellcheck",
    // SC1091 reports a sourced file that exists only on a node.
    args: ["--format=gcc", "--external-sources", "--source-path=SCRIPTDIR", "--exclude=SC1091"],
  },
  {
    name: /\.py$/,
    shebang: /^#!.*\bpython/,
    program: join(import.meta.dirname, "ruff.sh"),
    args: ["check", "--no-cache", "--output-format=concise"],
  },
] as const;

/** Returns the linters' reports on the scripts below `root`, or nothing if all pass. */
export async function lintScripts(root: string, exempt: readonly string[]): Promise<string> {
  const files = (await listFiles(root)).filter((file) => !exempt.includes(file));
  let reports = "";
  for (const { name, shebang, program, args } of LINTERS) {
    const scripts = files.filter(
      (file) => name.test(file) || shebang.test(readFileSync(join(root, file), "latin1")),
    );
    if (scripts.length === 0) continue;
    const { failed, code, all, shortMessage } = await execa(program, [...args, "--", ...scripts], {
      cwd: root,
      all: true,
      // Nx forces colors, which would end up inside the reports.
      env: { FORCE_COLOR: undefined },
      reject: false,
    });
    if (code === "ENOENT") throw new Error(`${program} is not installed; run make deps`);
    if (failed) reports += `${all || shortMessage}\n`;
  }
  return reports;
}

/** To an empty repository, every file that .gitignore allows is new. */
async function listFiles(root: string): Promise<readonly string[]> {
  await using empty = await mkdtempDisposable(join(tmpdir(), "cluster-os-scripts-"));
  const git = execa({
    cwd: root,
    env: { GIT_DIR: empty.path, GIT_WORK_TREE: root, GIT_INDEX_FILE: undefined },
  });
  await git`git init`;
  const { stdout } = await git`git ls-files -z --others --exclude-standard`;
  return stdout.split("\0").filter((file) => lstatSync(join(root, file)).isFile());
}
