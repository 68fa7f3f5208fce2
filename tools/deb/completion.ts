import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { execa } from "execa";

/** Where Debian's shells look for the completions of packages. */
const COMPLETION_FILES = {
  bash: "usr/share/bash-completion/completions/cluster-os",
  zsh: "usr/share/zsh/vendor-completions/_cluster-os",
  fish: "usr/share/fish/vendor_completions.d/cluster-os.fish",
};

/** Writes the completion scripts that the program `cli` prints below `root`. */
export async function stageCompletions(root: string, cli: string): Promise<void> {
  for (const [shell, path] of Object.entries(COMPLETION_FILES)) {
    const { stdout } = await execa(process.execPath, [cli, "completion", shell], {
      stripFinalNewline: false,
    });
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), stdout, { mode: 0o644 });
  }
}

/** Writes the manual page that the program `cli` prints below `root`. */
export async function stageManual(root: string, cli: string): Promise<void> {
  const { stdout } = await execa(process.execPath, [cli, "help", "--man"], { stripFinalNewline: false });
  const directory = join(root, "usr/share/man/man1");
  await mkdir(directory, { recursive: true });
  await writeFile(join(directory, "cluster-os.1.gz"), gzipSync(stdout, { level: 9 }), { mode: 0o644 });
}
