import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { access, readdir } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";

const PREFIX = "cos-fw-test";
const GUEST = join(import.meta.dirname, "guest.ts");

/** Returns why the namespace tests cannot run on this host, or undefined if they can. */
export async function reasonToSkip(): Promise<string | undefined> {
  if (process.geteuid?.() !== 0) return "they create network namespaces: run them as root";
  const { failed } = await execa("nft", ["--version"], { reject: false });
  return failed ? "there is no nft: install the package nftables" : undefined;
}

/**
 * An isolated test network. The namespace "node" has an `eth0` to a LAN neighbour, a `cos0` to another member, a `cni0` to a
 * pod and a `docker0` to a container, each in its own namespace. Disposing it removes them all.
 */
export class TestNetwork implements AsyncDisposable {
  readonly #children: ChildProcess[] = [];
  readonly #namespaces: string[] = [];

  static async open(): Promise<TestNetwork> {
    await removeLeftovers();
    const network = new TestNetwork();
    try {
      await network.#build();
      return network;
    } catch (error) {
      await network[Symbol.asyncDispose]();
      throw error;
    }
  }

  namespace(name: string): string {
    return `${PREFIX}-${process.pid}-${name}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const child of this.#children.splice(0)) {
      child.kill("SIGKILL");
      if (child.exitCode === null && child.signalCode === null) await once(child, "exit");
    }
    for (const namespace of this.#namespaces.splice(0)) await ip("netns", "delete", namespace);
  }

  /** Starts TCP and UDP echo servers on these ports, on all addresses of the namespace `name`. */
  async listen(name: string, ports: readonly number[]): Promise<void> {
    const args = [
      "netns",
      "exec",
      this.namespace(name),
      process.execPath,
      GUEST,
      "listen",
      ...ports.map(String),
    ];
    const child = spawn("ip", args, { stdio: ["ignore", "pipe", "inherit"] });
    this.#children.push(child);
    await once(child.stdout, "data");
  }

  /** Returns the targets that reply to the namespace `name`. It waits until all of `awaited` have replied. */
  async probe(
    name: string,
    targets: readonly string[],
    awaited: readonly string[],
  ): Promise<readonly string[]> {
    const args = [process.execPath, GUEST, "probe", targets.join(","), awaited.join(",")];
    return JSON.parse(await this.run(name, ...args)) as readonly string[];
  }

  async run(name: string, ...args: readonly string[]): Promise<string> {
    return (await this.start(name, ...args)).stdout;
  }

  start(name: string, ...args: readonly string[]) {
    return execa("ip", ["netns", "exec", this.namespace(name), ...args]);
  }

  async #build(): Promise<void> {
    const node = await this.#add("node");
    for (const [name, device, subnet] of [
      ["neighbour", "eth0", "192.0.2"],
      ["member", "cos0", "10.86.0"],
      ["pod", "cni0", "10.112.1"],
      ["container", "docker0", "172.17.0"],
    ] as const) {
      const other = await this.#add(name);
      const peer = ["peer", "name", "eth0", "netns", other];
      await ip("-n", node, "link", "add", device, "type", "veth", ...peer);
      for (const [namespace, link, host] of [
        [node, device, 1],
        [other, "eth0", 9],
      ] as const) {
        await ip("-n", namespace, "address", "add", `${subnet}.${host}/24`, "dev", link);
        await ip("-n", namespace, "link", "set", link, "up");
      }
      await ip("-n", other, "route", "add", "default", "via", `${subnet}.1`);
    }
    for (const [namespace, host] of [
      [node, 1],
      [this.namespace("neighbour"), 9],
    ] as const) {
      await ip("-n", namespace, "address", "add", `fd00:db8::${host}/64`, "dev", "eth0", "nodad");
    }
    await this.run("node", "sysctl", "-qw", "net.ipv4.ip_forward=1");
  }

  async #add(name: string): Promise<string> {
    const namespace = this.namespace(name);
    await ip("netns", "add", namespace);
    this.#namespaces.push(namespace);
    await ip("-n", namespace, "link", "set", "lo", "up");
    return namespace;
  }
}

/** Removes the namespaces of test processes that were killed. Their names contain the PID. */
async function removeLeftovers(): Promise<void> {
  for (const name of await readdir("/run/netns").catch(() => [])) {
    const pid = new RegExp(`^${PREFIX}-(\\d+)-`).exec(name)?.[1];
    if (pid === undefined) continue;
    const isAlive = await access(`/proc/${pid}`).then(
      () => true,
      () => false,
    );
    if (isAlive) continue;
    for (const leftover of (await ip("netns", "pids", name)).split("\n").filter((line) => line !== ""))
      process.kill(Number(leftover), "SIGKILL");
    await ip("netns", "delete", name);
  }
}

async function ip(...args: readonly string[]): Promise<string> {
  return (await execa("ip", args)).stdout;
}
