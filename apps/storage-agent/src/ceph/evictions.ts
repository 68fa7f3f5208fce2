import {
  CephStatus,
  EVICTION_POLL_MS,
  EVICTION_REQUESTS,
  FsDump,
  isAvailable,
  isEvictionDue,
  monitorEntities,
  watchEviction,
  type EvictionWatch,
} from "@cluster-os/storage";
import { clientLogin, withCeph, type CephNode } from "./node.ts";
import { query } from "./queries.ts";

/** Evicts a client whose lock a successor keeps waiting for. It runs beside every monitor, because the leader's agent may be the one that hangs. */
export class Evictions {
  readonly #node: CephNode;
  readonly #mountPoint: string;
  readonly #watches = new Map<string, EvictionWatch>();

  constructor(node: CephNode, mountPoint: string) {
    this.#node = node;
    this.#mountPoint = mountPoint;
  }

  async reconcile(): Promise<number> {
    for (const path of EVICTION_REQUESTS) await this.#follow(path);
    return EVICTION_POLL_MS;
  }

  async #follow(path: string): Promise<void> {
    const { host, clock, timeouts } = this.#node;
    // MountReconciler reports a mount that fails.
    const text = await host.probe.readStart(`${this.#mountPoint}/${path}`).catch(() => "");
    const before = this.#watches.get(path);
    const watch = watchEviction(before, text, clock.now(), timeouts);
    if (watch === before) return;
    this.#watches.delete(path);
    // A holder cannot exit while a part of its data is unavailable.
    if (watch === undefined || (watch.renewals > 0 && !(await this.#isAvailable()))) return;
    if (isEvictionDue(watch)) await this.#evict(watch.client, path);
    else this.#watches.set(path, watch);
  }

  #isAvailable(): Promise<boolean> {
    return withCeph(this.#node, clientLogin(this.#node), async (send) =>
      isAvailable(await query(send, "status", CephStatus), await query(send, "fs dump", FsDump)),
    );
  }

  /** The MDS blocklists the client, and frees its locks only once the OSDs reject its writes. */
  async #evict(client: string, request: string): Promise<void> {
    const { host, layout, logger, timeouts } = this.#node;
    const { name } = monitorEntities(this.#node.desired().node.name).admin;
    logger.warn("evicting a client that does not release a database's lock", { client, request });
    await host.run(
      "ceph",
      [`--conf=${layout.conf}`, `--name=${name}`, "tell", "mds.0", "client", "evict", `id=${client}`],
      timeouts.ms(30_000),
    );
  }
}
