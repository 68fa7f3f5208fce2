import { access, readdir } from "node:fs/promises";
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { execa } from "execa";
import { waitFor } from "@cluster-os/std/drivers";
import { ROLE } from "./roles.ts";

/** The two ends of a veth pair, each in its own network namespace. */
export const ENDS = ["a", "b"] as const;
export type End = (typeof ENDS)[number];

const PREFIX = "cos-bench-";
const PORT = 5201;

/** A veth pair between two network namespaces. Disposal stops its daemons and removes the namespaces. */
export class VethPair implements AsyncDisposable {
  readonly #daemons: ChildProcess[] = [];

  static async create(): Promise<VethPair> {
    await removeLeftovers();
    const link = new VethPair();
    try {
      for (const end of ENDS) await ip("netns", "add", link.namespace(end));
      const far = ["peer", "name", "eth0", "netns", link.namespace("b")];
      await ip("link", "add", "eth0", "netns", link.namespace("a"), "type", "veth", ...far);
      for (const end of ENDS) {
        await ip("-n", link.namespace(end), "address", "add", `${link.address(end)}/24`, "dev", "eth0");
        await ip("-n", link.namespace(end), "link", "set", "eth0", "up");
      }
      return link;
    } catch (error) {
      await link[Symbol.asyncDispose]();
      throw error;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const daemon of this.#daemons) {
      // On SIGTERM, the daemon removes its socket.
      daemon.kill("SIGTERM");
      await once(daemon, "exit");
    }
    for (const end of ENDS) await execa("ip", ["netns", "delete", this.namespace(end)], { reject: false });
  }

  namespace(end: End): string {
    return `${PREFIX}${process.pid}-${end}`;
  }

  /** Returns an end's address on the veth pair, outside any tunnel. */
  address(end: End): string {
    return `192.0.2.${ENDS.indexOf(end) + 1}`;
  }

  /** Starts a daemon in an end's namespace, and waits until `path` exists. */
  async start(end: End, argv: readonly string[], path: string): Promise<void> {
    const env = { ...process.env, WG_PROCESS_FOREGROUND: "1", LOG_LEVEL: "error" };
    const daemon = spawn("ip", ["netns", "exec", this.namespace(end), ...argv], { stdio: "ignore", env });
    this.#daemons.push(daemon);
    await waitFor(() => access(path).then(() => true), { what: path, timeoutMs: 30_000 });
  }

  /** Runs this program as a helper in an end's namespace, with `input` on its standard input, and returns its output. */
  async runRole(end: End, role: readonly string[], input = ""): Promise<string> {
    return (await execa("ip", this.#roleArgs(end, role), { input })).stdout;
  }

  /** Sends data from a to an address of b for `seconds`. Returns how much b received, and in what time. */
  async transfer(address: string, seconds: number): Promise<{ readonly bytes: number; readonly ms: number }> {
    const receiver = execa("ip", this.#roleArgs("b", ["receive", address, String(PORT), String(seconds)]));
    const iterator = receiver.iterable()[Symbol.asyncIterator]();
    await iterator.next();
    await this.runRole("a", ["send", address, String(PORT)]);
    const received: IteratorResult<unknown> = await iterator.next();
    await receiver;
    return JSON.parse(String(received.value)) as { readonly bytes: number; readonly ms: number };
  }

  /** Returns the mean ping time from a to an address of b, in microseconds. */
  async roundTrip(address: string): Promise<number> {
    const ping = ["ping", "-n", "-q", "-c", "300", "-i", "0.002", address];
    const { stdout } = await execa("ip", ["netns", "exec", this.namespace("a"), ...ping]);
    // The last line: rtt min/avg/max/mdev = 0.034/0.061/0.211/0.012 ms
    return 1000 * Number(/= [\d.]+\/([\d.]+)\//.exec(stdout)?.[1]);
  }

  #roleArgs(end: End, role: readonly string[]): readonly string[] {
    const self = [process.execPath, ...process.execArgv, process.argv[1] ?? ""];
    return ["netns", "exec", this.namespace(end), ...self, ROLE, ...role];
  }
}

/** Removes the namespaces and processes of killed runs. Each namespace's name contains the PID of its run. */
async function removeLeftovers(): Promise<void> {
  for (const name of await readdir("/run/netns").catch(() => [])) {
    const pid = new RegExp(`^${PREFIX}(\\d+)-`).exec(name)?.[1];
    if (pid === undefined || (await exists(`/proc/${pid}`))) continue;
    const { stdout } = await execa("ip", ["netns", "pids", name]);
    for (const leftover of stdout.split("\n").filter((line) => line !== ""))
      process.kill(Number(leftover), "SIGKILL");
    await execa("ip", ["netns", "delete", name]);
  }
}

function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}

export async function ip(...args: readonly string[]): Promise<void> {
  await execa("ip", args);
}
