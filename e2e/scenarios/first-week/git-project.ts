import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";

const SETUP = 'from setuptools import setup\nsetup(name="tool", version="1.0", py_modules=["tool"])\n';

const COMMIT = `git init --quiet
git config user.name Ada
git config user.email ada@example.org
echo 'print("tagged")' >tool.py
git add . && git commit --quiet --message=first && git tag v1
echo 'print("newer")' >tool.py
git commit --quiet --all --message=second
git clone --quiet --bare . ../tool.git
git -C ../tool.git update-server-info
git rev-parse v1`;

/** Writes the repository tool.git for a static web server, and returns the commit of its tag v1, whose module prints "tagged". */
export async function writeGitProject(directory: string): Promise<string> {
  const cwd = join(directory, "checkout");
  await mkdir(cwd);
  await writeFile(join(cwd, "setup.py"), SETUP);
  const env = { PATH: process.env["PATH"] ?? "" };
  return (await execa("sh", ["-ec", COMMIT], { cwd, env, extendEnv: false })).stdout;
}
