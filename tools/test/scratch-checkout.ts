import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { execa } from "execa";
import { REPOSITORY } from "../deb/args.ts";

export interface Outcome {
  readonly exitCode: number | undefined;
  readonly output: string;
}

/** A copy of the Makefile and the scripts that set up a host. They run as if by root after a plain `su`, with no package installed. */
export class ScratchCheckout {
  readonly path: string = mkdtempSync(join(tmpdir(), "cluster-os-checkout-"));

  constructor() {
    for (const path of ["Makefile", ".python-version", "tools/prereqs", "tools/deps", "tools/architecture"])
      cpSync(join(REPOSITORY, path), join(this.path, path), { recursive: true });
    this.write("dpkg/status");
    this.script("bin/id", "echo 0");
    this.script("bin/gcc", "echo 16");
    this.script("bin/python3", "echo Python 3.15.0");
    this.script("bin/apt-get", 'echo "apt-get $*"; [ "$1" = update ]');
  }

  write(path: string, text: string = ""): void {
    mkdirSync(dirname(join(this.path, path)), { recursive: true });
    writeFileSync(join(this.path, path), text, { mode: 0o755 });
  }

  /** Scripts in bin/ replace the host's programs. */
  script(path: string, body: string): void {
    this.write(path, `#!/bin/bash\n${body}\n`);
  }

  remove(path: string = ""): void {
    rmSync(join(this.path, path), { recursive: true });
  }

  async run(command: string): Promise<Outcome> {
    const { path } = this;
    const env = {
      PATH: `${path}/bin:/usr/bin:/bin`,
      HOME: path,
      DPKG_ADMINDIR: `${path}/dpkg`,
      CLUSTER_OS_TEST_HOST: path,
      CLUSTER_OS_LAB_DIR: `${path}/labs`,
    };
    const options = { cwd: path, env, extendEnv: false, reject: false, all: true, stdin: "ignore" } as const;
    const { exitCode, all } = await execa("sh", ["-c", command], options);
    return { exitCode, output: all };
  }
}
