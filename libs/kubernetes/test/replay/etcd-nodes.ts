import { rm } from "node:fs/promises";
import { join } from "node:path";
import { startEtcdProcess } from "../etcd-process.ts";
import { MemberClient } from "./client.ts";
import type { ReplayNetwork } from "./network.ts";

/** Shorter than the production timing, because all members are local. */
const TIMING_MS = { "heartbeat-interval": "50", "election-timeout": "500" } as const;

/** The etcd processes of one replay, one per node. Disposing kills them and keeps their data. */
export class EtcdNodes implements AsyncDisposable {
  readonly #site: ReplayNetwork;
  readonly #hyperkube: string;
  readonly #running = new Map<number, ReturnType<typeof startEtcdProcess>>();
  readonly #clusters = new Map<number, Readonly<Record<string, string>>>();

  constructor(site: ReplayNetwork, hyperkube: string) {
    this.#site = site;
    this.#hyperkube = hyperkube;
  }

  /** Configures these nodes as the initial members of a new cluster. */
  bootstrap(ranks: readonly number[]): void {
    for (const rank of ranks) this.#clusters.set(rank, this.#cluster(ranks, "new"));
  }

  /** Wipes a node's data and configures it to join `members`, which include the node itself. */
  async wipe(rank: number, members: readonly number[]): Promise<void> {
    await this.kill(rank);
    await rm(this.#file(rank, "data"), { recursive: true, force: true });
    this.#clusters.set(rank, this.#cluster(members, "existing"));
  }

  /** Starts a node's etcd with its existing data. */
  start(rank: number): void {
    const peer = this.peerUrl(rank);
    const process = startEtcdProcess(
      ["ip", "netns", "exec", this.#site.namespaceOf(rank), this.#hyperkube, "etcd"],
      {
        name: `m${rank}`,
        "data-dir": this.#file(rank, "data"),
        "listen-client-urls": `unix://${this.#file(rank, "socket")}`,
        "advertise-client-urls": `http://m${rank}:2379`,
        "listen-peer-urls": peer,
        "initial-advertise-peer-urls": peer,
        "log-outputs": this.#file(rank, "log"),
        ...this.#clusters.get(rank),
        ...TIMING_MS,
      },
    );
    this.#running.set(rank, process);
    // The process may exit on its own, as a member does when it learns of its removal.
    void process.then(() => {
      if (this.#running.get(rank) === process) this.#running.delete(rank);
    });
  }

  /** Kills a node's etcd, as a power cut would. */
  async kill(rank: number): Promise<void> {
    const process = this.#running.get(rank);
    process?.kill("SIGKILL");
    await process;
  }

  freeze(rank: number): void {
    this.#running.get(rank)?.kill("SIGSTOP");
  }

  thaw(rank: number): void {
    this.#running.get(rank)?.kill("SIGCONT");
  }

  isRunning(rank: number): boolean {
    return this.#running.has(rank);
  }

  client(rank: number): MemberClient {
    return new MemberClient(this.#file(rank, "socket"));
  }

  peerUrl(rank: number): string {
    return `http://${this.#site.addressOf(rank)}:2380`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#running.keys()].map((rank) => this.kill(rank)));
  }

  #cluster(ranks: readonly number[], state: "new" | "existing"): Readonly<Record<string, string>> {
    const members = ranks.map((rank) => `m${rank}=${this.peerUrl(rank)}`);
    return { "initial-cluster": members.join(","), "initial-cluster-state": state };
  }

  #file(rank: number, name: string): string {
    return join(this.#site.directory, `m${rank}.${name}`);
  }
}
