import type { DebianAgeReport } from "@cluster-os/api";
import { encodeCbor } from "@cluster-os/identity";
import { describeError } from "@cluster-os/std";
import { writeFileAtomic } from "@cluster-os/std/drivers";
import { z } from "zod";
import { gauge } from "../../monitoring/metrics.ts";
import type { PeerHandler } from "../../peer-api/protocol.ts";
import { GatedTask } from "../../server/gated-task.ts";
import type { UpgradeCluster } from "../cluster.ts";
import type { ReleaseInstaller } from "./installer.ts";

const TOPIC = "debian-age";
const METRICS = "/run/cluster-os-metrics/debian.prom";
const CONCURRENT_QUERIES = 32;
/** `cluster-os status` waits for the responses. */
const QUERY_MS = 3_000;
const UpdateAgeResponse = z.object({ updatedAt: z.int() });

/** Reports when the nodes last got Debian's updates. Nodes are queried only on request. */
export class UpdateAge {
  readonly handlers: Readonly<Record<string, PeerHandler>>;
  readonly #cluster: UpgradeCluster;
  readonly #installer: Pick<ReleaseInstaller, "updatedAt">;
  readonly #publishing = new GatedTask();
  #published = "";

  constructor(cluster: UpgradeCluster, installer: Pick<ReleaseInstaller, "updatedAt">) {
    this.#cluster = cluster;
    this.#installer = installer;
    this.handlers = { [TOPIC]: async () => encodeCbor({ updatedAt: await installer.updatedAt() }) };
  }

  /** Keeps the node exporter's file current. A failure must not hold up a rollout. */
  async publish(isUnfinished: boolean): Promise<void> {
    const { hasMonitoring, clock, logger } = this.#cluster.context;
    if (!hasMonitoring) return;
    await this.#publishing.run([isUnfinished], clock.now(), () =>
      this.#write(isUnfinished).catch((error: unknown) =>
        logger.debug("could not write the metrics of Debian updates", { reason: describeError(error) }),
      ),
    );
  }

  async #write(isUnfinished: boolean): Promise<void> {
    const seconds = Math.floor((await this.#installer.updatedAt()) / 1000);
    const text =
      gauge(
        "cluster_os_debian_updated_timestamp_seconds",
        "When Debian's packages were last updated.",
        seconds,
      ) +
      gauge(
        "cluster_os_debian_update_unfinished",
        "Whether an update runs or has stopped.",
        Number(isUnfinished),
      );
    if (text !== this.#published) await writeFileAtomic(METRICS, text, { mode: 0o644 });
    this.#published = text;
  }

  async report(): Promise<DebianAgeReport> {
    const { self, view } = this.#cluster.context;
    const present = new Set(view.roster().flatMap(({ nodeId, hasLeft }) => (hasLeft ? [] : nodeId)));
    const members = this.#cluster.members().filter(({ nodeId }) => present.has(nodeId));
    const signal = AbortSignal.timeout(QUERY_MS);
    const times = new Map([[self, await this.#installer.updatedAt()]]);
    const queue = members.filter(({ nodeId, isAlive }) => isAlive && nodeId !== self).values();
    const work = async (): Promise<void> => {
      for (const { nodeId } of queue) {
        const response = UpdateAgeResponse.safeParse(
          await this.#cluster.send(nodeId, TOPIC, {}, signal).catch(() => undefined),
        );
        if (response.success) times.set(nodeId, response.data.updatedAt);
      }
    };
    await Promise.all(Array.from({ length: CONCURRENT_QUERIES }, work));
    const nodes = members.map(({ nodeId, name }) => {
      const time = times.get(nodeId);
      return { name, ...(time !== undefined && { updatedAt: new Date(time).toISOString() }) };
    });
    return { nodes };
  }
}
