import { parseIp } from "@cluster-os/std/ip";

/** Limits on open connections and buffered bytes, per source and in total. */
export interface Limits {
  readonly connections: readonly [fromOne: number, fromAll: number];
  readonly bytes: readonly [fromOne: number, fromAll: number];
}

/** The resources reserved for one accepted connection. */
export interface ConnectionSlot {
  /** Reserves buffer space and returns whether it fits. If it does not, the slot is released. */
  reserve(bytes: number): boolean;
  release(): void;
}

interface Load {
  connections: number;
  bytes: number;
}

/** Enforces the connection limits. Excess connections are rejected, never queued. */
export class ConnectionLimiter {
  readonly #limits: Limits;
  readonly #all: Load = { connections: 0, bytes: 0 };
  readonly #sources = new Map<string, Load>();

  constructor(limits: Limits) {
    this.#limits = limits;
  }

  /** Reserves a slot for a connection from `host`. Returns undefined if a limit is reached. */
  admit(host: string): ConnectionSlot | undefined {
    const source = sourceOf(host);
    const one = this.#sources.get(source) ?? { connections: 0, bytes: 0 };
    const loads = [one, this.#all];
    const { connections, bytes } = this.#limits;
    if (loads.some((load, at) => load.connections >= connections[at]!)) return undefined;
    this.#sources.set(source, one);
    for (const load of loads) load.connections += 1;
    let reservedBytes = 0;
    let isOpen = true;
    const release = (): void => {
      if (!isOpen) return;
      isOpen = false;
      for (const load of loads) {
        load.connections -= 1;
        load.bytes -= reservedBytes;
      }
      if (one.connections === 0) this.#sources.delete(source);
    };
    const reserve = (more: number): boolean => {
      const fits = isOpen && loads.every((load, at) => load.bytes + more <= bytes[at]!);
      // Release now, not when the socket closes, so that other connections are not rejected in the meantime.
      if (!fits) release();
      else {
        reservedBytes += more;
        for (const load of loads) load.bytes += more;
      }
      return fits;
    };
    return { reserve, release };
  }
}

/**
 * Returns the source that a host counts against. For routed IPv6 this is the /64, because its owner controls
 * all 2^64 addresses. Link-local addresses count individually, because all nodes on a link share that prefix.
 */
export function sourceOf(host: string): string {
  const address = host.replace(/^\[|\]$/g, "");
  const parsed = parseIp(address.replace(/%.*$/, ""));
  if (parsed?.kind() !== "ipv6" || parsed.range() === "linkLocal") return address;
  return parsed.toNormalizedString().split(":").slice(0, 4).join(":");
}
