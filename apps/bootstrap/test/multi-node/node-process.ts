import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdir, open } from "node:fs/promises";
import { join } from "node:path";
import { LocalApiClient } from "@cluster-os/api/drivers";
import { writeFileAtomic } from "@cluster-os/std/drivers";
import type { NodeObservation } from "./observation.ts";

const NODE_MAIN = join(import.meta.dirname, "./node-main.ts");

/** A handle on one node's process, with the latest observation that it reported. */
export class NodeProcess {
  /** The name of its network namespace. */
  readonly name: string;
  readonly directory: string;
  readonly api: LocalApiClient;
  /** The latest observation. */
  observation: NodeObservation | undefined;
  readonly #process: ChildProcess;

  private constructor(name: string, directory: string, process: ChildProcess) {
    this.name = name;
    this.directory = directory;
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
  ): Promise<NodeProcess> {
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
    const node = new NodeProcess(name, directory, child);
    child.on("message", (observation) => {
      node.observation = observation as NodeObservation;
      options.onObservation();
    });
    return node;
  }

  get isRunning(): boolean {
    return this.#process.exitCode === null && this.#process.signalCode === null;
  }

  /** Stops updating `observation`. Twenty nodes that keep polling use most of two CPUs. */
  stopPolling(): void {
    this.#process.send("stop polling");
  }

  /** Suspends the bootstrap process until `thaw`. Its wireguard-go keeps running. */
  freeze(): void {
    this.#process.kill("SIGSTOP");
  }

  thaw(): void {
    this.#process.kill("SIGCONT");
  }

  async stop(): Promise<void> {
    if (!this.isRunning) return;
    const exited = once(this.#process, "exit");
    this.#process.kill("SIGKILL");
    await exited;
  }
}
