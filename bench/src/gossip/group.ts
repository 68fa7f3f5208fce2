import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { delay, waitFor } from "@cluster-os/std/drivers";
import { NO_USAGE, addUsage, parseUsage, type Usage } from "../daemons.ts";
import {
  addressOf,
  type GossipImplementation,
  type MemberConfig,
  type MemberHandle,
} from "./implementation.ts";

export interface GroupOptions {
  readonly implementation: GossipImplementation;
  readonly size: number;
  readonly seed: number;
  readonly root: string;
}

/** The combined resource usage of a group's members over an idle interval. */
export interface IdleUsage {
  readonly seconds: number;
  readonly before: Usage;
  readonly after: Usage;
  /** The bytes that the members sent. */
  readonly sent: number;
}

interface Member extends MemberHandle {
  readonly process: ChildProcess;
  /** The other members that it considers alive. */
  readonly alive: Set<number>;
}

/**
 * A member that serf's gossip missed waits for the next full state sync (once a minute with 50 members), which can miss it too.
 */
const TIMEOUT_MS = 600_000;
/** Below this rate per member, in bytes per second, only probes are sent. It is twice either implementation's probe traffic. */
const QUIET_BYTES = 1_000;

/** Returns the name of a member's namespace, which is also the name of the outer end of its veth pair. */
export function namespaceOf(number: number): string {
  return `m${number}`;
}

/** A group of members of one implementation, each in its own namespace and initially without peers. Disposal kills them. */
export class Group implements AsyncDisposable {
  readonly #implementation: GossipImplementation;
  readonly #members: Member[] = [];
  readonly #waiting = new Set<() => void>();

  private constructor(implementation: GossipImplementation) {
    this.#implementation = implementation;
  }

  static async start({ implementation, size, seed, root }: GroupOptions): Promise<Group> {
    const group = new Group(implementation);
    // If any member fails to start, kill them all.
    await using cleanup = new AsyncDisposableStack();
    cleanup.use(group);
    let ready = 0;
    for (let number = 1; number <= size; number += 1) {
      const directory = join(root, `${implementation.name}-${seed}-m${number}`);
      await mkdir(directory, { recursive: true });
      await group.#add({ number, address: addressOf(number), directory, seed, size }, () => (ready += 1));
    }
    await group.#until("all members to start", () => ready === size);
    cleanup.move();
    return group;
  }

  /** Joins all members to the first. Returns the milliseconds until every member considers every other alive. */
  async join(): Promise<number> {
    const startedAt = performance.now();
    await this.#implementation.join(this.#members.slice(1), this.#members[0]?.config.address ?? "");
    const peerCount = this.#members.length - 1;
    await this.#until("all members to converge", () =>
      this.#members.every(({ alive }) => alive.size === peerCount),
    );
    return performance.now() - startedAt;
  }

  /** Waits until gossip about the joins has died down, so that it does not affect the next measurement. */
  async settle(): Promise<void> {
    const isQuiet = async (): Promise<boolean> => {
      const { sent, seconds } = await this.measureIdle(2);
      return sent / seconds / this.#members.length < QUIET_BYTES;
    };
    await waitFor(isQuiet, { what: `${this.#implementation.name} to become idle`, timeoutMs: TIMEOUT_MS });
  }

  /** Kills a member with SIGKILL. Returns the milliseconds until no other member considers it alive. */
  async kill(number: number): Promise<number> {
    const killedAt = performance.now();
    this.#find(number).process.kill("SIGKILL");
    const others = this.#members.filter(({ config }) => config.number !== number);
    await this.#until("all members to detect the failure", () =>
      others.every(({ alive }) => !alive.has(number)),
    );
    return performance.now() - killedAt;
  }

  /** Measures the members' resource usage over an idle interval. */
  async measureIdle(seconds: number): Promise<IdleUsage> {
    const [before, sentBefore] = [await this.#usage(), await this.#sent()];
    await delay(seconds * 1_000);
    return { seconds, before, after: await this.#usage(), sent: (await this.#sent()) - sentBefore };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const running = this.#members
      .map(({ process }) => process)
      .filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
    await Promise.all(
      running.map(async (process) => {
        const exited = once(process, "exit");
        process.kill("SIGKILL");
        await exited;
      }),
    );
  }

  async #add(config: MemberConfig, onReady: () => void): Promise<void> {
    const command = await this.#implementation.command(config);
    // `ip netns exec` execs the command, so this PID is the member's own and its usage can be read directly.
    const child = spawn("ip", ["netns", "exec", namespaceOf(config.number), ...command], {
      stdio: ["pipe", "pipe", "inherit"],
    });
    const alive = new Set<number>();
    this.#members.push({
      config,
      process: child,
      alive,
      writeLine: (line) => child.stdin.write(`${line}\n`),
    });
    createInterface(child.stdout).on("line", (line) => {
      if (this.#implementation.isReady(line)) onReady();
      const sighting = this.#implementation.read(line);
      if (sighting && sighting.subject !== config.number) {
        if (sighting.isAlive) alive.add(sighting.subject);
        else alive.delete(sighting.subject);
      }
      for (const check of this.#waiting) check();
    });
  }

  /** Resolves as soon as a line of output makes `condition` true. */
  async #until(what: string, condition: () => boolean): Promise<void> {
    if (condition()) return;
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const check = (): void => {
      if (condition()) resolve();
    };
    const onTimeout = (): void =>
      reject(new Error(`${this.#implementation.name}: timed out waiting for ${what}`));
    const timer = setTimeout(onTimeout, TIMEOUT_MS);
    this.#waiting.add(check);
    try {
      await promise;
    } finally {
      clearTimeout(timer);
      this.#waiting.delete(check);
    }
  }

  #find(number: number): Member {
    const member = this.#members.find(({ config }) => config.number === number);
    if (!member) throw new RangeError(`there is no member ${number}`);
    return member;
  }

  async #usage(): Promise<Usage> {
    const all = await Promise.all(
      this.#members.map(async ({ process: { pid } }) => {
        const read = (name: string): Promise<string> => readFile(`/proc/${pid}/${name}`, "utf8");
        return parseUsage(await read("smaps_rollup"), await read("stat"));
      }),
    );
    return all.reduce(addUsage, NO_USAGE);
  }

  /** Sums the bytes sent by members, which are those received at the bridge's end of each veth pair (proc_pid_net_dev(5)). */
  async #sent(): Promise<number> {
    // /sys would show the network namespace that it was mounted in.
    const lines = (await readFile("/proc/self/net/dev", "utf8")).split("\n");
    const received = new Map(
      lines.map((line) => {
        const [name = "", bytes] = line.trim().split(/[:\s]+/);
        return [name, Number(bytes)] as const;
      }),
    );
    return this.#members.reduce(
      (sum, { config }) => sum + (received.get(namespaceOf(config.number)) ?? NaN),
      0,
    );
  }
}
