import { createHash } from "node:crypto";
import { mkdir, open, type FileHandle } from "node:fs/promises";
import { join } from "node:path";
import { parseJson } from "@cluster-os/std";
import { readFileIfExists, writeFileAtomic } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { z } from "zod";
import { runTool } from "./session.ts";

const Journal = z.object({
  version: z.literal(1),
  backup: z.string(),
  done: z.array(z.string()),
  damaged: z.array(z.string()).optional(),
});
type Journal = z.infer<typeof Journal>;

const LOCKED = 100;

/**
 * The downloads and the finished steps of one restore. They are in the shared file system, so that any server can resume, and in a
 * directory that only root can enter, so that no user can put a link in restic's way.
 */
export class Workspace implements AsyncDisposable {
  readonly #directory: string;
  readonly #lock: FileHandle;
  #journal: Journal | undefined;

  private constructor(directory: string, lock: FileHandle, journal: Journal | undefined) {
    this.#directory = directory;
    this.#lock = lock;
    this.#journal = journal;
  }

  /** `subject` identifies what is restored. Throws while another restore runs. */
  static async open(root: string, subject: string): Promise<Workspace> {
    const parent = join(root, "system/restore");
    await mkdir(parent, { recursive: true, mode: 0o700 });
    const lock = await open(join(parent, "lock"), "a+");
    try {
      await takeLock(lock);
      const directory = join(parent, createHash("sha256").update(subject).digest("hex").slice(0, 16));
      const text = await readFileIfExists(join(directory, "journal.json"));
      return new Workspace(directory, lock, parseJson(Journal, text?.toString("utf8")));
    } catch (error) {
      await lock.close();
      throw error;
    }
  }

  /** The ID of the backup whose restore was interrupted. */
  get unfinished(): string | undefined {
    return this.#journal?.backup;
  }

  get files(): string {
    return this.path("files");
  }

  /** The paths in the backup that the finished steps could not read. */
  get damaged(): readonly string[] {
    return this.#journal?.damaged ?? [];
  }

  path(name: string): string {
    return join(this.#directory, name);
  }

  /** Discards what was downloaded from another backup. */
  async start(backup: string): Promise<void> {
    if (this.unfinished === backup) return;
    await this.remove();
    await this.#save({ version: 1, backup, done: [] });
  }

  isDone(step: string): boolean {
    return this.#journal?.done.includes(step) ?? false;
  }

  /** Runs a step, unless an earlier run has finished it. It can return damaged paths. */
  async once(step: string, run: () => Promise<readonly string[] | void>): Promise<void> {
    if (this.isDone(step)) return;
    const found = (await run()) ?? [];
    const journal = this.#journal;
    if (!journal) throw new Error("the restore has not started");
    await runTool("flush the restored files", "sync", ["--file-system", this.#directory]);
    await this.#save({ ...journal, done: [...journal.done, step], damaged: [...this.damaged, ...found] });
  }

  /** The journal goes first, so that it never describes files that are partly deleted. */
  async remove(): Promise<void> {
    const paths = [join(this.#directory, "journal.json"), this.#directory];
    await runTool("remove the downloaded files", "rm", ["-rf", "--one-file-system", ...paths]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#lock.close();
  }

  async #save(journal: Journal): Promise<void> {
    await mkdir(this.#directory, { recursive: true });
    await writeFileAtomic(join(this.#directory, "journal.json"), JSON.stringify(journal), { mode: 0o600 });
    this.#journal = journal;
  }
}

/** The lock belongs to the open file, so it outlasts flock and ends with this process. */
async function takeLock({ fd }: FileHandle): Promise<void> {
  const args = ["--nonblock", `--conflict-exit-code=${LOCKED}`, "0"];
  // execa passes on any descriptor, although its types list only the standard ones.
  const { failed, exitCode, message } = await execa("flock", args, { stdin: fd as 0, reject: false });
  if (exitCode === LOCKED) throw new Error("another restore is running; wait until it has finished");
  if (failed) throw new Error(`cannot lock the shared file system for the restore: ${message}`);
}
