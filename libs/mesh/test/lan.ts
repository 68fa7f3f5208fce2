import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { access, readdir, rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { execa } from "execa";
import { waitFor } from "@cluster-os/std/drivers";

const BUILD_PART = resolve(import.meta.dirname, "../../../tools/deb/build-part.ts");
/** The directory of wireguard-go's sockets. All network namespaces share it. */
export const SOCKET_DIRECTORY = "/var/run/wireguard";
const PREFIX = "cos-mesh-test";

/** Returns why the tests on real interfaces cannot run on this host, or undefined if they can. */
export async function reasonToSkip(): Promise<string | undefined> {
  if (process.geteuid?.() !== 0) return "they create network namespaces: run them as root";
  return access("/dev/net/tun").then(
    () => undefined,
    () => "there is no /dev/net/tun: load the kernel's tun module",
  );
}

/** Returns the wireguard-go of the packages, and builds it unless it is cached. */
export async function buildWireGuardGo(): Promise<string> {
  return (await execa(process.execPath, [BUILD_PART, "wireguard-go"])).stdout;
}

export interface LanHost {
  readonly namespace: string;
  /** The name of its WireGuard interface. It is unique, because all sockets share one directory. */
  readonly device: string;
  /** IPv6 link-local address of eth0. */
  readonly linkLocal: string;
}

let lanCount = 0;

/** An isolated LAN of test hosts, each a network namespace with a wireguard-go. Disposing it removes them all. */
export class Lan implements AsyncDisposable {
  readonly machines: LanHost[] = [];
  readonly #binary: string;
  readonly #id = `${process.pid}-${(lanCount += 1)}`;
  readonly #namespaces: string[] = [];
  readonly #daemons = new Map<string, ChildProcess>();

  private constructor(binary: string) {
    this.#binary = binary;
  }

  static async open(count: number, binary: string): Promise<Lan> {
    await removeLeftovers();
    const lan = new Lan(binary);
    try {
      const switchNamespace = await lan.#namespace("lan");
      await ip("-n", switchNamespace, "link", "add", "br0", "type", "bridge");
      await ip("-n", switchNamespace, "link", "set", "br0", "up");
      const numbers = Array.from({ length: count }, (_, at) => at + 1);
      lan.machines.push(
        ...(await Promise.all(numbers.map((number) => lan.#createHost(number, switchNamespace)))),
      );
      return lan;
    } catch (error) {
      await lan[Symbol.asyncDispose]();
      throw error;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const [device] of this.#daemons) await this.stopDaemon(device);
    for (const namespace of this.#namespaces.splice(0)) await removeNamespace(namespace);
  }

  /** Kills the daemon, which deletes its interface, and removes the stale socket. */
  async stopDaemon(device: string): Promise<void> {
    const daemon = this.#daemons.get(device);
    this.#daemons.delete(device);
    if (daemon && daemon.exitCode === null && daemon.signalCode === null) {
      daemon.kill("SIGKILL");
      await once(daemon, "exit");
    }
    await rm(join(SOCKET_DIRECTORY, `${device}.sock`), { force: true });
  }

  async startDaemon({ namespace, device }: Pick<LanHost, "namespace" | "device">): Promise<void> {
    const env = { ...process.env, WG_PROCESS_FOREGROUND: "1" };
    const daemon = spawn("ip", ["netns", "exec", namespace, this.#binary, device], { env, stdio: "ignore" });
    this.#daemons.set(device, daemon);
    const socket = join(SOCKET_DIRECTORY, `${device}.sock`);
    await waitFor(() => access(socket).then(() => true), { what: socket, timeoutMs: 60_000 });
  }

  async #createHost(number: number, switchNamespace: string): Promise<LanHost> {
    const namespace = await this.#namespace(`m${number}`);
    const peer = ["peer", "name", "eth0", "netns", namespace];
    await ip("-n", switchNamespace, "link", "add", `v${number}`, "type", "veth", ...peer);
    await ip("-n", switchNamespace, "link", "set", `v${number}`, "master", "br0", "up");
    await ip("-n", namespace, "link", "set", "lo", "up");
    await ip("-n", namespace, "link", "set", "eth0", "up");
    const host = { namespace, device: `cmt${this.#id}-${number}` };
    await this.startDaemon(host);
    const wait = { what: `an address in ${namespace}`, timeoutMs: 60_000 };
    return { ...host, linkLocal: await waitFor(() => linkLocalOf(namespace), wait) };
  }

  async #namespace(name: string): Promise<string> {
    const namespace = `${PREFIX}-${this.#id}-${name}`;
    await ip("netns", "add", namespace);
    this.#namespaces.push(namespace);
    return namespace;
  }
}

/** Removes the namespaces and sockets of test processes that were killed. Their names contain the PID. */
async function removeLeftovers(): Promise<void> {
  const isDead = async (pid: string | undefined): Promise<boolean> =>
    pid !== undefined &&
    !(await access(`/proc/${pid}`).then(
      () => true,
      () => false,
    ));
  const namespaces = await readdir("/run/netns").catch(() => []);
  for (const name of namespaces) {
    if (await isDead(new RegExp(`^${PREFIX}-(\\d+)-`).exec(name)?.[1])) await removeNamespace(name);
  }
  for (const socket of await readdir(SOCKET_DIRECTORY).catch(() => [])) {
    if (await isDead(/^cmt(\d+)-/.exec(socket)?.[1]))
      await rm(join(SOCKET_DIRECTORY, socket), { force: true });
  }
}

async function removeNamespace(name: string): Promise<void> {
  for (const pid of (await ip("netns", "pids", name)).split("\n").filter((line) => line !== "")) {
    process.kill(Number(pid), "SIGKILL");
  }
  await ip("netns", "delete", name);
}

/** Returns the link-local address once duplicate address detection has finished. */
async function linkLocalOf(namespace: string): Promise<string | undefined> {
  const [link] = JSON.parse(await ip("-n", namespace, "-json", "-6", "address", "show", "dev", "eth0")) as {
    addr_info: { local: string; tentative?: boolean }[];
  }[];
  return link?.addr_info.find(({ tentative }) => tentative !== true)?.local;
}

export async function ip(...args: readonly string[]): Promise<string> {
  return (await execa("ip", args)).stdout;
}

export {
  /** @deprecated Use `SOCKET_DIRECTORY`. */
  SOCKET_DIRECTORY as SOCKET_FOLDER,
  /** @deprecated Use `reasonToSkip`. */
  reasonToSkip as whyNotHere,
  /** @deprecated Use `LanHost`. */
  type LanHost as LanMachine,
};
