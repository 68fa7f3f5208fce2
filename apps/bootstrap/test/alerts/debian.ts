import { existsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";

export const REPOSITORY = join(import.meta.dirname, "../../../..");
export const BUILT_IN_RULES = join(REPOSITORY, "infra/monitoring/alerts.yaml");

/** The nodes' programs and a temporary directory, for the suite that creates it. Skips the suite without the nodes' tree. */
export class Debian {
  tree = "";
  directory = "";
  readonly #resources = new AsyncDisposableStack();
  readonly #logs: (() => string)[] = [];

  constructor() {
    const open = (): Promise<boolean> => this.#open();
    before(async function () {
      if (await open()) return;
      console.log("      skipped: needs a tree of tools/root-tree/build.sh");
      this.skip();
    });
    const logs = this.#logs;
    afterEach("print the servers' last output after a failure", function () {
      if (this.currentTest?.isFailed()) for (const log of logs) console.log(log().slice(-3000));
    });
    after(() => this.#resources.disposeAsync());
  }

  /** With the tree's C library, which may be newer than the host's. */
  command(program: string, args: readonly string[]): [string, string[]] {
    const libraries = join(this.tree, "usr/lib/x86_64-linux-gnu");
    return [
      join(libraries, "ld-linux-x86-64.so.2"),
      ["--library-path", libraries, join(this.tree, "usr/bin", program), ...args],
    ];
  }

  /** Runs a server until the suite ends, with the tree's /usr/share for its templates. The result returns its output so far. */
  start([file, args]: [string, string[]], env: Record<string, string> = {}): () => string {
    const mounted = [
      "--mount",
      "sh",
      "-ec",
      'mount -o bind,ro "$0/usr/share" /usr/share; exec "$@"',
      this.tree,
    ];
    const child = execa("unshare", [...mounted, file, ...args], {
      env,
      extendEnv: false,
      all: true,
      buffer: false,
      reject: false,
    });
    let output = "";
    child.all.on("data", (part: Buffer) => (output += part.toString()));
    this.#resources.defer(async () => {
      child.kill("SIGKILL");
      await child;
    });
    this.#logs.push(() => output);
    return () => output;
  }

  async #open(): Promise<boolean> {
    this.tree = (await execa(join(REPOSITORY, "tools/root-tree/build.sh"), ["--path"])).stdout;
    this.directory = await mkdtemp(join(tmpdir(), "alerts-"));
    this.#resources.defer(() => rm(this.directory, { recursive: true }));
    return existsSync(this.tree);
  }
}
