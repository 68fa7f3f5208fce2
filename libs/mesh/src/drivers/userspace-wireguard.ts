import { readdir, rm } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { Timeouts } from "@cluster-os/std";
import { WireGuardError, type DeviceChange, type DeviceState, type WireGuardDevice } from "../device.ts";
import { checkResponse, encodeChange, GET_REQUEST, parseState } from "../uapi.ts";

export interface UserspaceWireGuardOptions {
  /** The directory of the daemons' sockets. Default: /run/wireguard and /var/run/wireguard, which are usually the same. */
  readonly socketFolder?: string;
  /** Derives the X25519 public key from a private key. Both are 32 raw bytes. */
  readonly publicKeyOf: (privateKey: Uint8Array) => Uint8Array;
  readonly timeouts?: Timeouts;
}

const SOCKET_DIRECTORIES = ["/run/wireguard", "/var/run/wireguard"];
const SUFFIX = ".sock";
const TIMEOUT_MS = 5_000;

/**
 * Controls a userspace WireGuard daemon (wireguard-go) through its Unix socket. The daemon creates the interface when it
 * starts. This class only configures, reads and removes it.
 */
export class UserspaceWireGuard implements WireGuardDevice {
  readonly #directories: readonly string[];
  readonly #publicKeyOf: (privateKey: Uint8Array) => Uint8Array;
  readonly #timeoutMs: number;

  constructor(options: UserspaceWireGuardOptions) {
    this.#directories = options.socketFolder === undefined ? SOCKET_DIRECTORIES : [options.socketFolder];
    this.#publicKeyOf = options.publicKeyOf;
    this.#timeoutMs = (options.timeouts ?? Timeouts.DEFAULT).ms(TIMEOUT_MS);
  }

  async list(): Promise<readonly string[]> {
    const sockets = await Promise.all(this.#directories.map(socketsIn));
    return [...new Set(sockets.flat().map((socket) => socket.slice(0, -SUFFIX.length)))];
  }

  async get(name: string): Promise<DeviceState> {
    return parseState(name, await this.#request(name, GET_REQUEST), this.#publicKeyOf);
  }

  async configure(name: string, change: DeviceChange): Promise<void> {
    checkResponse(name, await this.#request(name, encodeChange(change)));
  }

  /** Removes the socket, which makes the daemon exit and delete its interface. */
  async remove(name: string): Promise<void> {
    for (const directory of this.#directories) await rm(join(directory, socketOf(name)), { force: true });
  }

  async #request(name: string, request: string): Promise<string> {
    const socket = socketOf(name);
    for (const directory of this.#directories) {
      if ((await socketsIn(directory)).includes(socket))
        return sendRequest(name, join(directory, socket), request, this.#timeoutMs);
    }
    throw new WireGuardError(
      `there is no userspace WireGuard interface ${name} (no ${socket} in ${this.#directories.join(" or ")}); ` +
        `start its daemon, for cos0 with systemctl start cluster-os-wireguard`,
    );
  }
}

/** Sends one request per connection, because the daemon reads ahead and would lose a second one. */
function sendRequest(name: string, path: string, request: string, timeoutMs: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const fail = (reason: string, cause?: unknown): void => {
      socket.destroy();
      reject(new WireGuardError(`the WireGuard interface ${name} is not responding: ${reason}`, { cause }));
    };
    const socket = connect(path, () => socket.write(request));
    let response = "";
    socket.setEncoding("utf8");
    socket.setTimeout(timeoutMs, () => fail(`timed out after ${timeoutMs / 1000} s`));
    socket.on("error", (error) => fail(error.message, error));
    socket.on("close", () => fail("it closed the connection"));
    socket.on("data", (chunk: string) => {
      response += chunk;
      // An empty line terminates the response.
      if (!response.endsWith("\n\n")) return;
      resolve(response);
      socket.destroy();
    });
  });
}

async function socketsIn(directory: string): Promise<readonly string[]> {
  const entries = await readdir(directory).catch((error: NodeJS.ErrnoException) => {
    // The first daemon creates the directory.
    if (error.code === "ENOENT") return [];
    throw new WireGuardError(`cannot list WireGuard's sockets in ${directory}`, { cause: error });
  });
  return entries.filter((entry) => entry.endsWith(SUFFIX));
}

function socketOf(name: string): string {
  // The kernel's limits (15 bytes, no "/") also prevent path traversal.
  if (!/^[^\s/]{1,15}$/.test(name))
    throw new WireGuardError(`${JSON.stringify(name)} is not a valid interface name`);
  return `${name}${SUFFIX}`;
}
