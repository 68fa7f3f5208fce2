import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { assignAddress, createBridgedNamespaces } from "@cluster-os/lab/cable";
import { execa } from "execa";

/** The first bridge already exists once the namespaces are linked. The second one is added for partitions. */
const BRIDGES = ["br0", "br1"] as const;

/**
 * The network of one replay: a network namespace for each node, attached to the first of two unconnected bridges. A node that is
 * moved to the second bridge reaches only the nodes there.
 */
export class ReplayNetwork {
  /** For data and sockets. */
  readonly directory: string;
  readonly #number: number;

  private constructor(number: number, directory: string) {
    this.#number = number;
    this.directory = directory;
  }

  /** Creates `count` independent networks with `nodeCount` nodes each. Works only in the isolated child process. */
  static async create(
    count: number,
    nodeCount: number,
    directory: string,
  ): Promise<readonly ReplayNetwork[]> {
    const sites: ReplayNetwork[] = [];
    for (let number = 1; number <= count; number += 1) {
      const site = new ReplayNetwork(number, join(directory, String(number)));
      await site.clear();
      sites.push(site);
    }
    const ranks = Array.from({ length: nodeCount }, (_, at) => at + 1);
    await createBridgedNamespaces(sites.flatMap((site) => ranks.map((rank) => site.namespaceOf(rank))));
    await execa("ip", ["link", "add", BRIDGES[1], "type", "bridge"]);
    await execa("ip", ["link", "set", BRIDGES[1], "up"]);
    for (const site of sites) {
      for (const rank of ranks) await assignAddress(`${site.addressOf(rank)}/16`, site.namespaceOf(rank));
    }
    return sites;
  }

  /** Removes all files of the previous replay. */
  async clear(): Promise<void> {
    await rm(this.directory, { recursive: true, force: true });
    await mkdir(this.directory, { recursive: true });
  }

  addressOf(rank: number): string {
    return `10.0.${this.#number}.${rank}`;
  }

  namespaceOf(rank: number): string {
    return `s${this.#number}m${rank}`;
  }

  async move(rank: number, group: number): Promise<void> {
    await execa("ip", ["link", "set", this.namespaceOf(rank), "master", BRIDGES[group] as string]);
  }
}
