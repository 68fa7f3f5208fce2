import { mkdir, writeFile } from "node:fs/promises";
import { availableParallelism, loadavg } from "node:os";
import { dirname, join } from "node:path";
import { waitFor } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { linuxHost, type Command, type CommandResult } from "../src/drivers/index.ts";
import { BALANCER_PORT, PATHS, UNITS } from "../src/settings.ts";
import { FakeCluster } from "./fake-cluster.ts";
import { FakeHost } from "./fake-host.ts";

const ON_DEBIAN = join(import.meta.dirname, "on-debian.sh");

/** A fake host whose balancer unit runs a real HAProxy on a loopback address. */
export class BalancerHost extends FakeHost {
  /** Scales timeouts with the load, so that a busy test host does not cause failures. */
  override readonly patience = Math.max(1, (loadavg()[0] ?? 0) / availableParallelism() / 3);
  /** Changes the script before haproxy reads it, to inject a fault. */
  editScript = (script: string): string => script;
  readonly #root: string;
  readonly #tree: string | undefined;
  #haproxy: ReturnType<typeof startHaproxy> | undefined;

  /** Writes files below `root`, which HAProxy's user must be able to read. Uses the HAProxy in `tree`, or else the host's. */
  constructor(root: string, address: string, tree?: string) {
    super(new FakeCluster(), "n-balanced", address);
    this.#root = root;
    this.#tree = tree;
  }

  override async writeFile(path: string, content: string, mode: number): Promise<boolean> {
    const file = join(this.#root, path);
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, this.#relocate(path === PATHS.balancerScript ? this.editScript(content) : content));
    return super.writeFile(path, content, mode);
  }

  override converse(socketPath: string, line: string): Promise<string | undefined> {
    return linuxHost.converse(join(this.#root, socketPath), line);
  }

  override async run(command: Command, signal: AbortSignal): Promise<CommandResult> {
    const result = await super.run(command, signal);
    if (command.args.at(-1) === UNITS.balancer) await this.#reloadOrStart();
    return result;
  }

  async stop(): Promise<void> {
    this.#haproxy?.kill("SIGTERM");
    await this.#haproxy;
  }

  /** Replaces the host-wide paths and the loopback listener with this instance's own. */
  #relocate(content: string): string {
    return content
      .replace(PATHS.balancerSocket, join(this.#root, PATHS.balancerSocket))
      .replace(PATHS.balancerScript, join(this.#root, PATHS.balancerScript))
      .replace(`bind 127.0.0.1:${BALANCER_PORT}`, `bind ${this.address}:${BALANCER_PORT + 1}`);
  }

  /** Reloads or starts HAProxy as the systemd unit does. */
  async #reloadOrStart(): Promise<void> {
    if (this.#haproxy) return void this.#haproxy.kill("SIGUSR2");
    await mkdir(join(this.#root, dirname(PATHS.balancerSocket)), { recursive: true });
    this.#haproxy = startHaproxy(this.#root, this.#tree);
    await waitFor(async () => (await this.converse(PATHS.balancerSocket, "show info")) !== undefined, {
      what: "haproxy",
      timeoutMs: 60_000,
    });
  }
}

function startHaproxy(root: string, tree: string | undefined) {
  const output = { file: join(root, "haproxy.log") };
  const haproxy = ["haproxy", "-W", "-f", join(root, PATHS.balancerConfig)];
  const [program = "", ...args] = tree === undefined ? haproxy : [ON_DEBIAN, tree, root, ...haproxy];
  return execa(program, args, { stdout: output, stderr: output, reject: false });
}
