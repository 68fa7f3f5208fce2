import { type Clock, describeError, type Logger, type Rng, toHex } from "@cluster-os/std";
import type { KubeClient } from "../client/client.ts";
import { when } from "../client/error.ts";
import type { KubeObject } from "../object.ts";
import { RESOURCES } from "../resource.ts";
import { microTime } from "../well-known.ts";
import { EventCorrelator, type EventWrite, type Occurrence } from "./event-correlator.ts";

export interface EventRecorderOptions {
  readonly client: KubeClient;
  /** The reporting controller, such as "cluster-os.dev/clusternode-operator". */
  readonly controller: string;
  /** The reporting instance: the pod's or the node's name. */
  readonly instance: string;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

/** The limit of queued writes. It is reached only during an API outage, and newer events are then dropped. */
const BACKLOG = 1000;

/** Records Kubernetes Events. It never blocks or throws: an event that cannot be written is logged. */
export class EventRecorder {
  readonly #options: EventRecorderOptions;
  readonly #correlator = new EventCorrelator();
  #last: Promise<void> = Promise.resolve();
  #waiting = 0;

  constructor(options: EventRecorderOptions) {
    this.#options = options;
  }

  record(object: KubeObject, what: Omit<Occurrence, "regarding">): void {
    const { apiVersion, kind, metadata } = object;
    const { name, namespace, uid } = metadata;
    const optional = { ...(namespace !== undefined && { namespace }), ...(uid !== undefined && { uid }) };
    const occurrence = { ...what, regarding: { apiVersion, kind, name, ...optional } };
    const { clock, rng, logger } = this.#options;
    // Drop it before the correlator sees it, because an event that was never written cannot be repeated.
    if (this.#waiting >= BACKLOG) return logger.debug("dropped a Kubernetes event", { name, ...what });
    const newName = (): string => `${name.slice(0, 230)}.${toHex(rng.bytes(8))}`;
    const write = this.#correlator.record(occurrence, clock.now(), newName);
    if (write.kind === "drop") return logger.debug("dropped a Kubernetes event", { name, ...what });
    const at = microTime(clock.wallTime());
    this.#waiting += 1;
    this.#last = this.#last
      .then(() => this.#write(occurrence, write, at))
      .catch((error: unknown) =>
        logger.warn("cannot write a Kubernetes event", { ...what, error: describeError(error) }),
      )
      .finally(() => void (this.#waiting -= 1));
  }

  /** Resolves when all events recorded so far have been written or have failed. */
  flush(): Promise<void> {
    return this.#last;
  }

  async #write(
    occurrence: Occurrence,
    write: Exclude<EventWrite, { kind: "drop" }>,
    at: string,
  ): Promise<void> {
    const { client, controller, instance } = this.#options;
    // Events of cluster-scoped objects go into the default namespace.
    const namespace = occurrence.regarding.namespace ?? "default";
    const { name } = write;
    const call = { timeoutMs: client.timeouts.ms(5000) };
    const series = write.kind === "repeat" ? { count: write.count, lastObservedTime: at } : undefined;
    if (series !== undefined) {
      // The API deletes events after an hour, and the first write may have failed. In both cases, create the event below.
      const exists = await client
        .patch(RESOURCES.event, { name, namespace }, { series }, call)
        .then(() => true)
        .catch(when<boolean>((error) => error.isNotFound, false));
      if (exists) return;
    }
    const event = {
      apiVersion: "events.k8s.io/v1",
      kind: "Event",
      metadata: { name, namespace },
      eventTime: at,
      reportingController: controller,
      reportingInstance: instance,
      ...occurrence,
      note: occurrence.note.slice(0, 1024),
      ...(series !== undefined && { series }),
    };
    await client.create(RESOURCES.event, event, call);
  }
}
