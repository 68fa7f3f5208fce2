import { RESOURCES } from "@cluster-os/kube";
import { describeError } from "@cluster-os/std";
import { z } from "zod";
import type { Context } from "../context.ts";
import { openAdminClient } from "../admin-client.ts";
import { ignoreNotFound } from "../nodes.ts";

const EVERY_MS = 300_000;

/** Terminated pods of Deployments. DaemonSets and StatefulSets delete their own, and the pods of Jobs are kept as a record. */
const TERMINATED_PODS = {
  labelSelector: "pod-template-hash",
  fieldSelector: "status.phase!=Running,status.phase!=Pending,status.phase!=Unknown",
  limit: 100,
};

const Page = z.object({
  metadata: z.object({ continue: z.string().default("") }),
  items: z.array(
    z.object({
      metadata: z.object({ namespace: z.string(), name: z.string() }),
      status: z.object({ reason: z.string().default(""), message: z.string().default("") }),
    }),
  ),
});

/**
 * Deletes the pods of Deployments that a node's shutdown stopped or rejected. They have been replaced, but Kubernetes keeps
 * them until the cluster has 12,500 terminated pods.
 */
export class ShutdownPods {
  readonly #context: Pick<Context, "host" | "clock" | "logger">;
  #nextAt = Number.NEGATIVE_INFINITY;

  constructor(context: Pick<Context, "host" | "clock" | "logger">) {
    this.#context = context;
  }

  /** For servers. Does nothing most of the time; a failure is logged and tried again later. */
  async reconcile(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#context;
    if (clock.now() < this.#nextAt) return;
    this.#nextAt = clock.now() + EVERY_MS;
    try {
      await this.#remove(signal);
    } catch (error) {
      signal.throwIfAborted();
      logger.debug("could not delete the pods that a shutdown stopped", { reason: describeError(error) });
    }
  }

  async #remove(signal: AbortSignal): Promise<void> {
    const api = await openAdminClient(this.#context.host);
    let next = "";
    do {
      const page = Page.parse(await api.list(RESOURCES.pod, { ...TERMINATED_PODS, continue: next, signal }));
      for (const { metadata, status } of page.items) {
        if (status.reason === "NodeShutdown" || status.message.includes("imminent node shutdown"))
          await api.delete(RESOURCES.pod, metadata, { signal }).catch(ignoreNotFound);
      }
      next = page.metadata.continue;
    } while (next !== "");
  }
}
