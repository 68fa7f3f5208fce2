import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdir, open } from "node:fs/promises";
import { join } from "node:path";
import { LocalApiClient } from "@cluster-os/api/drivers";
import { writeFileAtomic } from "@cluster-os/std/drivers";
import type { Sight } from "./sight.ts";

const NODE_MAIN = join(import.meta.dirname, "./machine.ts");

/** A handle on one node's process, with the latest observation that it reported. */
export class Machine {
  /** The name of its network namespace. */
  readonly name: string;
  readonly folder: string;
  readonly api: LocalApiClient;
  /** The latest observation. */
  sight: Sight | undefined;
  readonly #process: ChildProcess;

  private constructor(name: string, directory: string, process: ChildProcess) {
    this.name = name;
    this.folder = directory;
    this.api = new LocalApiClient({ socketPath: join(directory, "run/bootstrap.sock"), timeoutMs: 30_000 });
    this.#process = process;
  }

  /** Starts a node in the network namespace `name`. `onObservation` is called whenever its observation changes. */
  static async start(
    name: string,
    options: {
      readonly root: string;
      readonly config: object;
      readonly wireGuardGo: string;
      readonly onObservation: () => void;
    },
  ): Promise<Machine> {
    const directory = join(options.root, name);
    await mkdir(join(directory, "etc"), { recursive: true });
    await writeFileAtomic(join(directory, "etc/cluster-os.yaml"), JSON.stringify(options.config), {
      mode: 0o600,
    });
    const log = await open(join(directory, "log"), "a");
    const command = ["netns", "exec", name, process.execPath, ...process.execArgv, NODE_MAIN, directory];
    const child = spawn("ip", [...command, options.wireGuardGo], {
      stdio: ["ignore", log.fd, log.fd, "ipc"],
    });
    await log.close();
    const node = new Machine(name, directory, child);
    child.on("message", (observation) => {
      node.sight = observation as Sight;
      options.onObservation();
    });
    return node;
  }

  get isRunning(): boolean {
    return this.#process.exitCode === null && this.#process.signalCode === null;
  }

  /** Stops updating `observation`. Twenty nodes that keep polling use most of two CPUs. */
  stopLooking(): void {
    this.#process.send("stop polling");
  }

  /** Suspends the bootstrap process until `thaw`. Its wireguard-go keeps running. */
  freeze(): void {
    this.#process.kill("SIGSTOP");
  }

  thaw(): void {
    this.#process.kill("SIGCONT");
  }

  async end(): Promise<void> {
    if (!this.isRunning) return;
    const exited = once(this.#process, "exit");
    this.#process.kill("SIGKILL");
    await exited;
  }
}
