import { crc32 } from "node:zlib";
import {
  LEDGER_ANNOTATION,
  NAMESPACE,
  placeholderName,
  placeholderObject,
  readPlaceholder,
  requestsOfSize,
} from "@cluster-os/api";
import { keyOf, when, type KubeError } from "@cluster-os/kube";
import type { ControllerContext } from "@cluster-os/kube/operator";
import { again, DONE, type Outcome } from "@cluster-os/reconcile";
import { planBorrowing, type BorrowPlan, type PlaceholderWrite } from "@cluster-os/slurm";
import type { Instant } from "@cluster-os/std";
import { observePool, type PoolStores } from "./observe.ts";
import { isPlaceholder, PODS, type Pod } from "./pods.ts";

export type PoolOptions = PoolStores & Pick<ControllerContext, "client" | "events" | "clock" | "timeouts">;

/** The period while a timer runs or a write is due. */
const RECHECK_MS = 2000;
/** A kubelet that is shutting down, or short of disk space, rejects every new placeholder. */
const RECREATE_MS = 5000;
/** Kubernetes deletes an event after an hour. */
const REPEAT_NOTICE_MS = 30 * 60_000;
const CONCURRENT_WRITES = 16;

/** The cache was behind, and a watch event follows. */
const isOutdated = ({ isConflict, isNotFound, reason }: KubeError): boolean =>
  isConflict || isNotFound || reason === "AlreadyExists";

/** Maintains the placeholder pods of all nodes, and reports to waiting pods. It is a singleton and ignores the key. */
export class PoolReconciler {
  readonly #options: PoolOptions;
  #timers: BorrowPlan["timers"] | undefined;
  readonly #createdAt = new Map<string, Instant>();
  /** The last event of each waiting pod, by UID. */
  #notified = new Map<string, { readonly note: string; readonly at: Instant }>();

  constructor(options: PoolOptions) {
    this.#options = options;
  }

  readonly reconcile = async (_key: string, signal: AbortSignal): Promise<Outcome> => {
    const { pods, clock, timeouts } = this.#options;
    const observed = observePool(this.#options);
    const plan = planBorrowing({ ...observed, timers: this.#timers, now: clock.now(), timeouts });
    this.#timers = plan.timers;
    this.#notify(plan.notices);
    const pooled = new Set(observed.nodes.map(({ name }) => name));
    const obsolete = pods
      .list()
      .filter((pod) => isPlaceholder(pod) && pod.metadata.deletionTimestamp === undefined)
      .filter((pod) => !pooled.has(pod.spec?.nodeName ?? "") || !readPlaceholder(pod));
    const writes = [...plan.writes].filter(([node, { kind }]) => kind !== "create" || this.#mayCreate(node));
    const released = pods.list().filter(({ metadata }) => plan.released.has(metadata.uid ?? ""));
    // All requests start before the cache can change, so each carries the version that was planned from.
    await Promise.all(
      [
        ...obsolete.slice(0, CONCURRENT_WRITES).map((pod) => this.#delete(pod, signal)),
        ...writes.slice(0, CONCURRENT_WRITES).map(([node, write]) => this.#write(node, write, signal)),
        ...released.map((pod) => this.#removeGate(pod, signal)),
      ].map((request) => request.catch(when(isOutdated, undefined))),
    );
    const { unusedSince, gates } = plan.timers;
    if (plan.writes.size + unusedSince.size + (gates?.held.size ?? 0) > 0) return again(RECHECK_MS);
    return plan.notices.size > 0 ? again(60_000) : DONE;
  };

  #placeholderOf(node: string): Pod | undefined {
    return this.#options.pods.get(keyOf({ namespace: NAMESPACE, name: placeholderName(node) }));
  }

  #mayCreate(node: string): boolean {
    const sinceMs = this.#options.clock.now() - (this.#createdAt.get(node) ?? -Infinity);
    return !this.#placeholderOf(node) && sinceMs >= RECREATE_MS;
  }

  #delete({ metadata }: Pod, signal: AbortSignal): Promise<unknown> {
    return this.#options.client.delete(PODS, metadata, {
      preconditions: { uid: metadata.uid ?? "" },
      signal,
    });
  }

  #removeGate({ metadata }: Pod, signal: AbortSignal): Promise<unknown> {
    const patch = {
      metadata: { resourceVersion: metadata.resourceVersion },
      spec: { schedulingGates: null },
    };
    return this.#options.client.patch(PODS, metadata, patch, { signal });
  }

  #write(node: string, write: PlaceholderWrite, signal: AbortSignal): Promise<unknown> {
    const { client, nodes, clock } = this.#options;
    const ref = { namespace: NAMESPACE, name: placeholderName(node) };
    const resourceVersion = this.#placeholderOf(node)?.metadata.resourceVersion;
    switch (write.kind) {
      case "create": {
        this.#createdAt.set(node, clock.now());
        const owner = { name: node, uid: nodes.get(node)?.metadata.uid ?? "" };
        return client.create(PODS, placeholderObject(owner, write.size, write.ledger), { signal });
      }
      case "resize": {
        const patch = [
          { op: "replace", path: "/metadata/resourceVersion", value: resourceVersion },
          { op: "replace", path: "/spec/containers/0/resources/requests", value: requestsOfSize(write.size) },
        ];
        return client.patch(PODS, ref, patch, { type: "json", subresource: "resize", signal });
      }
      case "list": {
        const annotations = { [LEDGER_ANNOTATION]: JSON.stringify(write.ledger) };
        return client.patch(PODS, ref, { metadata: { resourceVersion, annotations } }, { signal });
      }
    }
  }

  #notify(notices: BorrowPlan["notices"]): void {
    const { pods, events, clock } = this.#options;
    const at = clock.now();
    this.#notified = new Map(
      [...this.#notified].filter(([uid, last]) => notices.has(uid) && at - last.at < REPEAT_NOTICE_MS),
    );
    for (const pod of pods.list()) {
      const { uid = "" } = pod.metadata;
      const notice = notices.get(uid);
      if (!notice || this.#notified.get(uid)?.note === notice.note) continue;
      this.#notified.set(uid, { note: notice.note, at });
      const type = notice.reason === "WaitingForLoan" ? "Normal" : "Warning";
      // Events with the same action form a series, which keeps its first note.
      events.record(pod, { ...notice, type, action: `Borrow${crc32(notice.note)}` });
    }
  }
}
