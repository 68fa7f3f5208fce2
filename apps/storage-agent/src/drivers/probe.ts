/** The client of libexec/storage-probe, the one resident process that touches the shared file system. */
import { spawn, type ChildProcessWithoutNullStreams } from "node:child_process";
import { createInterface } from "node:readline";
import type { Trigger } from "@cluster-os/reconcile";
import { delay } from "@cluster-os/std/drivers";
import { z } from "zod";
import type { DirectoryEntry, Probe } from "../host.ts";

const SEARCH_LIMIT_S = 30;
const RESTART_MS = 2_000;

const Response = z.object({ id: z.int(), result: z.unknown().optional(), error: z.string().optional() });
const DirectoryEntries = z.array(
  z.object({
    name: z.string(),
    isDirectory: z.boolean(),
    uid: z.number(),
    gid: z.number(),
    attributes: z.array(z.number()),
  }),
);

/** Starts the process at the first call, and again at the next call if it has exited. */
export class ProbeProcess implements Probe, Disposable {
  readonly #program: string;
  readonly #readEveryMs: number;
  readonly #pending = new Map<number, PromiseWithResolvers<unknown>>();
  #child: ChildProcessWithoutNullStreams | undefined;
  #nextId = 0;

  constructor(program: string = "/usr/lib/cluster-os/libexec/storage-probe", readEveryMs: number = 5_000) {
    this.#program = program;
    this.#readEveryMs = readEveryMs;
  }

  async stat(path: string): Promise<void> {
    await this.#call("stat_uncached", path);
  }

  async holdOpen(path: string): Promise<number | undefined> {
    const workedAt = await this.#call("hold_open", path, this.#readEveryMs / 1000);
    return z.int().nullable().parse(workedAt) ?? undefined;
  }

  async readStart(path: string): Promise<string> {
    return z.string().parse(await this.#call("read_start", path));
  }

  async list(
    path: string,
    attributes: readonly string[],
    names?: readonly string[],
  ): Promise<readonly DirectoryEntry[]> {
    return DirectoryEntries.parse(await this.#call("list_directory", path, attributes, names ?? null));
  }

  async hasFiles(roots: readonly string[], skeleton: string, ignoredMtime: number): Promise<boolean> {
    return z.boolean().parse(await this.#call("has_files", roots, skeleton, ignoredMtime, SEARCH_LIMIT_S));
  }

  mountsChanged(...paths: readonly string[]): Trigger {
    return (fire) => {
      const stopping = new AbortController();
      void this.#watchMounts(paths, fire, stopping.signal);
      return { [Symbol.dispose]: () => stopping.abort() };
    };
  }

  [Symbol.dispose](): void {
    this.#child?.kill("SIGKILL");
  }

  /** The first response fires too, for the changes since the subscription. While the process is down, this polls. */
  async #watchMounts(paths: readonly string[], fire: () => void, signal: AbortSignal): Promise<void> {
    let known: unknown = null;
    while (!signal.aborted) {
      try {
        known = await this.#call("wait_for_mounts", paths, known);
      } catch {
        await delay(RESTART_MS, signal).catch(() => {});
      }
      if (!signal.aborted) fire();
    }
  }

  #call(call: string, ...args: readonly unknown[]): Promise<unknown> {
    const child = (this.#child ??= this.#start());
    const id = this.#nextId++;
    const response = Promise.withResolvers<unknown>();
    this.#pending.set(id, response);
    child.stdin.write(`${JSON.stringify({ id, call, args })}\n`);
    return response.promise;
  }

  #start(): ChildProcessWithoutNullStreams {
    const child = spawn(this.#program, [], { cwd: "/", env: { LC_ALL: "C" } });
    let problem = "";
    const onExit = (): void => {
      if (this.#child !== child) return;
      this.#child = undefined;
      const error = new Error(`${this.#program} has stopped: ${problem.trim() || child.signalCode}`);
      for (const { reject } of this.#pending.values()) reject(error);
      this.#pending.clear();
    };
    child.on("close", onExit).on("error", (error) => {
      problem = error.message;
      onExit();
    });
    child.stdin.on("error", () => {});
    child.stderr.on("data", (chunk: Buffer) => (problem = (problem + chunk.toString("utf8")).slice(-300)));
    createInterface({ input: child.stdout }).on("line", (line) => {
      try {
        this.#settle(Response.parse(JSON.parse(line)));
      } catch {
        // A process that is killed may leave half a line.
        child.kill("SIGKILL");
      }
    });
    return child;
  }

  #settle({ id, result, error }: z.infer<typeof Response>): void {
    const response = this.#pending.get(id);
    this.#pending.delete(id);
    if (error === undefined) response?.resolve(result);
    else response?.reject(new Error(error));
  }
}
