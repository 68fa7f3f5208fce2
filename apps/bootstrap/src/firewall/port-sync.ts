import { decodeCbor, encodeCbor, type NodeId } from "@cluster-os/identity";
import {
  describeError,
  type Clock,
  type Instant,
  type Logger,
  type Rng,
  type Timeouts,
} from "@cluster-os/std";
import { OpenPorts, type ClusterPorts } from "./cluster-ports.ts";

const REQUEST_TOPIC = "open-ports/request";
const RESPONSE_TOPIC = "open-ports/response";
/** How often a node polls a server that responds. */
const POLL_MS = 10_000;
/** How long a node waits for a response before it tries the next server. */
const RESPONSE_MS = 4_000;
/** How long a server serves what it read from the API, before scaling. It reads every 2 seconds. */
const FRESH_MS = 10_000;

/** A message between two members, encrypted and authenticated by the membership protocol. */
export interface MemberMessage {
  readonly topic: string;
  readonly body: Uint8Array;
}

export interface PortSyncOptions {
  readonly ports: Pick<ClusterPorts, "current" | "set">;
  /** The other control-plane nodes that are alive and ready. */
  readonly servers: () => readonly NodeId[];
  readonly send: (to: NodeId, message: MemberMessage) => void;
  readonly timeouts: Timeouts;
  readonly clock: Pick<Clock, "now">;
  readonly rng: Rng;
  readonly logger: Logger;
}

/**
 * Distributes `spec.openPorts` to every node. Servers read it from the API, and all other nodes poll a server. A server that has
 * not read it recently does not respond, so an outdated list cannot spread.
 *
 * It uses member messages, which older versions ignore. They would reject an unknown type of gossip record as forged.
 */
export class PortSync {
  readonly #options: PortSyncOptions;
  #freshUntil: Instant = -Infinity;
  #nextRequestAt: Instant = -Infinity;
  /** A node stays with one server for as long as it responds: two servers may see a change at different times. */
  #server: NodeId | undefined;
  #isWaiting = false;

  constructor(options: PortSyncOptions) {
    this.#options = options;
  }

  /** This node has just read the ports from the API. */
  readFromApi(openPorts: readonly string[]): void {
    const { ports, clock, timeouts } = this.#options;
    this.#freshUntil = clock.now() + timeouts.ms(FRESH_MS);
    ports.set(openPorts);
  }

  /** Sends a request if one is due. Returns the milliseconds until the next call, or undefined if there is no server to poll. */
  poll(): number | undefined {
    const { clock, send } = this.#options;
    const now = clock.now();
    const dueAt = Math.max(this.#freshUntil, this.#nextRequestAt);
    if (now < dueAt) return dueAt - now;
    this.#server = this.#chooseServer();
    if (this.#server === undefined) return undefined;
    this.#isWaiting = true;
    this.#nextRequestAt = now + RESPONSE_MS;
    send(this.#server, { topic: REQUEST_TOPIC, body: new Uint8Array() });
    return RESPONSE_MS;
  }

  /** Handles a message from another member. Messages of other topics are ignored. */
  receive(from: NodeId, { topic, body }: MemberMessage): void {
    const { ports, send, servers, clock, logger } = this.#options;
    if (topic === REQUEST_TOPIC && this.#isFresh)
      return send(from, { topic: RESPONSE_TOPIC, body: encodeCbor([...ports.current]) });
    // A slow server's response still counts after the next server was tried.
    if (topic !== RESPONSE_TOPIC || this.#isFresh || !this.#isWaiting || !servers().includes(from)) return;
    try {
      ports.set(OpenPorts.parse(decodeCbor(body)));
    } catch (error) {
      return logger.warn("a server sent an invalid list of open ports", { error: describeError(error) });
    }
    this.#server = from;
    this.#isWaiting = false;
    this.#nextRequestAt = clock.now() + POLL_MS;
  }

  get #isFresh(): boolean {
    return this.#options.clock.now() < this.#freshUntil;
  }

  #chooseServer(): NodeId | undefined {
    const servers = this.#options.servers();
    const at = this.#server === undefined ? -1 : servers.indexOf(this.#server);
    if (at < 0) return servers[Math.floor(this.#options.rng.fraction() * servers.length)];
    return servers[(at + (this.#isWaiting ? 1 : 0)) % servers.length];
  }
}
