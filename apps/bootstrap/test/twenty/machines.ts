import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdir, open } from "node:fs/promises";
import { join } from "node:path";
import { LocalApiClient } from "@cluster-os/api/drivers";
import { writeFileAtomic } from "@cluster-os/std/drivers";
import type { Sight } from "./sight.ts";

const PROGRAM = join(import.meta.dirname, "machine.ts");

/** One machine: its process, and what it says it sees. */
export class Machine {
  /** Of its network namespace. */
  readonly name: string;
  readonly folder: string;
  readonly api: LocalApiClient;
  /** The newest, and when it came. */
  sight: Sight | undefined;
  readonly #process: ChildProcess;

  private constructor(name: string, folder: string, process: ChildProcess) {
    this.name = name;
    this.folder = folder;
    this.api = new LocalApiClient({ socketPath: join(folder, "run/bootstrap.sock"), timeoutMs: 30_000 });
    this.#process = process;
  }

  /** In the network namespace of its name. `onSight` is told whenever it sees something else. */
  static async start(
    name: string,
    options: {
      readonly root: string;
      readonly config: object;
      readonly wireGuardGo: string;
      readonly onSight: () => void;
    },
  ): Promise<Machine> {
    const folder = join(options.root, name);
    await mkdir(join(folder, "etc"), { recursive: true });
    await writeFileAtomic(join(folder, "etc/cluster-os.yaml"), JSON.stringify(options.config), {
      mode: 0o600,
    });
    const log = await open(join(folder, "log"), "a");
    const words = ["netns", "exec", name, process.execPath, ...process.execArgv, PROGRAM, folder];
    const child = spawn("ip", [...words, options.wireGuardGo], { stdio: ["ignore", log.fd, log.fd, "ipc"] });
    await log.close();
    const machine = new Machine(name, folder, child);
    child.on("message", (sight) => {
      machine.sight = sight as Sight;
      options.onSight();
    });
    return machine;
  }

  get isRunning(): boolean {
    return this.#process.exitCode === null && this.#process.signalCode === null;
  }

  /** `sight` stays as it is from now on: twenty that keep looking take most of two processors. */
  stopLooking(): void {
    this.#process.send("stop looking");
  }

  /** Bootstrap alone does nothing until it is thawed; its mesh stays. */
  freeze(): void {
    this.#process.kill("SIGSTOP");
  }

  thaw(): void {
    this.#process.kill("SIGCONT");
  }

  async end(): Promise<void> {
    if (!this.isRunning) return;
    const ended = once(this.#process, "exit");
    this.#process.kill("SIGKILL");
    await ended;
  }
}
