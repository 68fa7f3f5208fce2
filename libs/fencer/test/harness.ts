import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { waitFor } from "@cluster-os/std/drivers";
import { FencerClient } from "../src/index.ts";

export const FENCER = join(import.meta.dirname, "../dist/fencer");
const WAIT_MS = 30_000;
/** The fake slurmctld appends its process ID and the milliseconds since boot to a file. Node.js could take a whole lease to start. */
const HEARTBEATS =
  'while read -r up _ </proc/uptime; do echo "$$ ${up%.*}${up#*.}0" >>"$0"; sleep 0.02; done';

export interface FencerOptions {
  /** The fencer's options, other than the socket. */
  readonly options?: readonly string[];
  /** The program to run. Default: the fake slurmctld. */
  readonly program?: readonly string[];
  /** A command and its arguments that wrap the fencer. */
  readonly wrapper?: readonly string[];
  /** Restarts the fencer, as systemd does. On a busy host, its timer can kill it before it has reaped the program. */
  readonly restarts?: boolean;
}

/** A fencer with a fake slurmctld, and helpers for tests. Disposing kills all of its processes. */
export class FencerHarness implements AsyncDisposable {
  readonly directory: string;
  readonly socket: string;
  readonly client: FencerClient;
  fencer: ChildProcess;
  #restarts: boolean;
  readonly #others: ChildProcess[] = [];

  private constructor(
    directory: string,
    { options = [], program, wrapper = [], restarts = false }: FencerOptions,
  ) {
    this.directory = directory;
    this.socket = join(directory, "fence.sock");
    this.client = new FencerClient(this.socket, WAIT_MS);
    this.#restarts = restarts;
    const run = program ?? ["/bin/sh", "-c", HEARTBEATS, this.heartbeatFile];
    const [path = "", ...args] = [...wrapper, FENCER, "--socket", this.socket, ...options, "--", ...run];
    const start = (): ChildProcess =>
      spawn(path, args, { stdio: "ignore" }).once("exit", (_code, signal) => {
        if (this.#restarts && signal === "SIGKILL") this.fencer = start();
      });
    this.fencer = start();
  }

  static async open(options: FencerOptions = {}): Promise<FencerHarness> {
    if (!existsSync(FENCER))
      throw new Error("build the fencer first: npx nx run @cluster-os/fencer:build-native");
    const bench = new FencerHarness(await mkdtemp(join(tmpdir(), "fencer-")), options);
    await bench.until("the fencer's response", () => bench.client.status());
    return bench;
  }

  get heartbeatFile(): string {
    return join(this.directory, "actions");
  }

  /** Waits for the program's first heartbeat, and returns its process ID. */
  async untilRunning(): Promise<number> {
    const { pid } = await this.client.status();
    await this.until(
      "the program's first heartbeat",
      async () => (await this.heartbeatTimes(pid)).length > 0,
    );
    return pid;
  }

  /** Renews the lease for `leaseMs` at a time until the first heartbeat. Returns the process ID and the last deadline. */
  async renewUntilRunning(leaseMs: number): Promise<{ readonly pid: number; readonly deadlineMs: number }> {
    return this.until("the program's first heartbeat", async () => {
      const { nowMs } = await this.client.status();
      const { pid, deadlineMs, refused } = await this.client.extend(1, nowMs + leaseMs);
      if (refused !== undefined) throw new Error(refused);
      return (await this.heartbeatTimes(pid)).length > 0 && { pid, deadlineMs };
    });
  }

  /** Freezes the fencer while the program runs. Starts over if the lease ended first. */
  async freezeWhileRunning(
    leaseMs: number,
  ): Promise<{ readonly fencer: ChildProcess; readonly pid: number; readonly deadlineMs: number }> {
    return this.untilSetUp("a frozen fencer with a running program", async () => {
      const { fencer } = this;
      const running = await this.renewUntilRunning(leaseMs);
      const state = (): Promise<string | undefined> => stateOf(fencer.pid ?? 0);
      fencer.kill("SIGSTOP");
      await this.until("the freeze", async () => ["T", undefined].includes(await state()));
      if ((await state()) === "T" && (await stateOf(running.pid)) !== undefined)
        return { fencer, ...running };
      fencer.kill("SIGCONT");
      return false;
    });
  }

  /** Returns the heartbeat times of a process, in milliseconds since boot. */
  async heartbeatTimes(pid: number): Promise<readonly number[]> {
    const text = await readFile(this.heartbeatFile, "utf8").catch(() => "");
    const lines = text.split("\n").map((line) => line.split(" "));
    return lines.filter(([writer]) => writer === String(pid)).map(([, at]) => Number(at));
  }

  /** Starts a process that renews the lease periodically. */
  agent(leaseMs: number): ChildProcess {
    const args = [
      "--conditions=@cluster-os/source",
      join(import.meta.dirname, "agent.ts"),
      this.socket,
      String(leaseMs),
    ];
    const agent = spawn(process.execPath, args, { stdio: "ignore" });
    this.#others.push(agent);
    return agent;
  }

  until<T>(what: string, check: () => Promise<T | undefined | false> | T | undefined | false): Promise<T> {
    return waitFor(check, { what, timeoutMs: WAIT_MS, everyMs: 20 });
  }

  /** Like {@link until}, for a precondition. It may take longer than any lease. */
  untilSetUp<T>(what: string, check: () => Promise<T | undefined | false>): Promise<T> {
    return waitFor(check, { what, timeoutMs: 10 * WAIT_MS, everyMs: 20 });
  }

  untilGone(pid: number): Promise<true> {
    return this.until(
      `the exit of process ${pid}`,
      async () => (await stateOf(pid)) === undefined && (true as const),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#restarts = false;
    for (const one of [this.fencer, ...this.#others]) {
      if (one.exitCode !== null || one.signalCode !== null) continue;
      const gone = once(one, "exit");
      one.kill("SIGKILL");
      await gone;
    }
    await rm(this.directory, { recursive: true });
  }
}

/** Returns a process's state from /proc (R, S, T...), or undefined if it is gone or a zombie. */
export async function stateOf(pid: number): Promise<string | undefined> {
  const stat = await readFile(`/proc/${pid}/stat`, "utf8").catch(() => undefined);
  const state = stat?.slice(stat.lastIndexOf(")") + 2, stat.lastIndexOf(")") + 3);
  return state === "Z" || state === "X" ? undefined : state;
}
