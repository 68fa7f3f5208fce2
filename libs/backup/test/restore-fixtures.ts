import { existsSync } from "node:fs";
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { runRestic } from "../src/drivers/restic.ts";
import type { Backup } from "../src/restore/choose.ts";
import type { Session } from "../src/drivers/restore/session.ts";

const REPOSITORY = join(import.meta.dirname, "../../..");
export const LIBEXEC = join(REPOSITORY, "infra/systemd/libexec");

/** The host may lack these programs, and the tree's need its C library. */
const ACL_TOOLS = `lib=$TREE/usr/lib/x86_64-linux-gnu
  from_tree() { "$lib/ld-linux-x86-64.so.2" --library-path "$lib" "$TREE/usr/bin/$1" "\${@:2}"; }
  setfacl() { from_tree setfacl "$@"; }; getfacl() { from_tree getfacl "$@"; }`;

/** A repository of the nodes' restic, and two shared file systems: `old`, which is backed up, and `new`. */
export class RestoreSite {
  directory = "";
  /** The last plan that was shown. */
  plan = "";
  #tree = "";

  /** Adds its hooks to the current suite. */
  constructor() {
    const open = (): Promise<boolean> => this.#open();
    before(async function () {
      if (await open()) return;
      console.log("      skipped: needs root and the tree of tools/root-tree/build.sh");
      this.skip();
    });
    after(() => rm(this.directory, { recursive: true, force: true }));
  }

  async #open(): Promise<boolean> {
    this.directory = await mkdtemp(join(tmpdir(), "restore-"));
    this.#tree =
      process.env["SLURM_TREE"] ??
      (await execa(join(REPOSITORY, "tools/root-tree/build.sh"), ["--path"])).stdout;
    if (process.getuid?.() !== 0 || !existsSync(join(this.#tree, "usr/bin/restic"))) return false;
    await mkdir(join(this.directory, "state"));
    await this.shell("mkdir -p {old,new}/{home,shared,volumes,system}");
    await this.restic(["init"]);
    return true;
  }

  async shell(script: string): Promise<string> {
    const env = { TREE: this.#tree, LC_ALL: "C" };
    return (await execa("bash", ["-ec", `${ACL_TOOLS}\n${script}`], { cwd: this.directory, env })).stdout;
  }

  get #env(): Record<string, string> {
    return { RESTIC_REPOSITORY: join(this.directory, "repository"), RESTIC_PASSWORD: "test" };
  }

  async restic(args: readonly string[]): Promise<string> {
    const env = this.#env;
    return (await execa(join(this.#tree, "usr/bin/restic"), ["--no-cache", "--no-lock", ...args], { env }))
      .stdout;
  }

  async backUp(isOwn: boolean): Promise<Backup> {
    const output = await this.restic([
      "backup",
      "--json",
      "--quiet",
      ...Object.values(this.session().layout),
    ]);
    return {
      id: (JSON.parse(output) as { snapshot_id: string }).snapshot_id,
      time: new Date().toISOString(),
      isOwn,
    };
  }

  session(overrides: Partial<Session> = {}): Session {
    return {
      restic: (args, onLine, options) =>
        runRestic({ args: ["--no-cache"], env: { ...this.#env, PATH: join(this.#tree, "usr/bin") } }, args, {
          onLine,
          ...options,
        }),
      layout: { files: join(this.directory, "old"), state: join(this.directory, "state") },
      root: join(this.directory, "new"),
      imageStaging: join(this.directory, "staging"),
      libexec: LIBEXEC,
      call: (what) => Promise.reject(new Error(`there is no API to ${what}`)),
      retryMs: 200,
      progress: { step: () => {}, statusLines: () => {} },
      approve: async (plan) => void (this.plan = plan.join("\n")),
      ...overrides,
    };
  }
}

export function failureOf(attempt: Promise<unknown>): Promise<string> {
  return attempt.then(() => "no failure", String);
}
