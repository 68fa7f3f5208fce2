import { NO_METRICS, type ReconcileMetrics } from "@cluster-os/reconcile";
import { Counter, Gauge, Histogram, Registry } from "prom-client";
import type { RequestReport } from "../client/client.ts";
import type { InformerMetrics } from "../informer/informer.ts";

/** A gauge that is read on each scrape. */
export interface Observable {
  readonly name: string;
  readonly help: string;
  readonly labelNames?: readonly string[];
  /** Returns no samples if there is nothing to report. */
  readonly read: () => readonly Sample[];
}

export interface Sample {
  readonly labels?: Readonly<Record<string, string>>;
  readonly value: number;
}

const SECONDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60];

/**
 * Prometheus metrics for a controller process. They use the names of controller-runtime and client-go, so that existing
 * dashboards and alerts work. Other metrics have the prefix `cluster_os_`. This is a separate entry point because prom-client
 * uses 10 MB, which plain API clients do not need.
 */
export class KubeMetrics {
  readonly registry = new Registry();
  readonly #reconciles = this.#counter(
    "controller_runtime_reconcile_total",
    "Number of reconciles, by result.",
    ["controller", "result"],
  );
  readonly #errors = this.#counter(
    "controller_runtime_reconcile_errors_total",
    "Number of failed reconciles.",
    ["controller"],
  );
  readonly #terminal = this.#counter(
    "controller_runtime_terminal_reconcile_errors_total",
    "Number of reconciles that failed and are not retried.",
    ["controller"],
  );
  readonly #reconcileTime = this.#histogram(
    "controller_runtime_reconcile_time_seconds",
    "Duration of reconciles.",
    "controller",
  );
  readonly #depth = this.#gauge("workqueue_depth", "Number of keys in the work queue.", ["name"]);
  readonly #adds = this.#counter("workqueue_adds_total", "Number of keys added to the work queue.", ["name"]);
  readonly #retries = this.#counter("workqueue_retries_total", "Number of keys requeued after a failure.", [
    "name",
  ]);
  readonly #waited = this.#histogram(
    "workqueue_queue_duration_seconds",
    "Time that keys spent in the work queue.",
    "name",
  );
  readonly #worked = this.#histogram(
    "workqueue_work_duration_seconds",
    "Time spent processing keys.",
    "name",
  );
  readonly #requests = this.#counter("rest_client_requests_total", "Number of API requests, by response.", [
    "code",
    "method",
    "host",
  ]);
  readonly #requestTime = this.#histogram(
    "rest_client_request_duration_seconds",
    "Duration of API requests.",
    "verb",
  );
  readonly #leader = this.#gauge("leader_election_master_status", "1 if this process is the leader.", [
    "name",
  ]);
  readonly #lists = this.#counter("cluster_os_informer_lists_total", "Number of full lists.", ["resource"]);
  readonly #failures = this.#counter(
    "cluster_os_informer_failures_total",
    "Number of failed lists and watches.",
    ["resource", "reason"],
  );
  readonly #missed = this.#counter(
    "cluster_os_informer_missed_events_total",
    "Number of missed events found by a cache audit.",
    ["resource"],
  );

  /** Returns the metrics callbacks for the named controller. */
  ofController(controller: string): ReconcileMetrics {
    const name = controller;
    return {
      ...NO_METRICS,
      added: () => this.#adds.inc({ name }),
      retried: () => this.#retries.inc({ name }),
      depth: (count) => this.#depth.set({ name }, count),
      taken: (waitedMs) => this.#waited.observe({ name }, waitedMs / 1000),
      worked: (tookMs) => {
        this.#worked.observe({ name }, tookMs / 1000);
        this.#reconcileTime.observe({ controller }, tookMs / 1000);
      },
      result: (kind) => {
        const isTerminal = kind === "terminal-error";
        this.#reconciles.inc({ controller, result: isTerminal ? "error" : kind.replace("-", "_") });
        if (isTerminal) this.#terminal.inc({ controller });
        if (isTerminal || kind === "error") this.#errors.inc({ controller });
      },
    };
  }

  /** Pass this as a client's `onRequest` option. */
  readonly onRequest = ({ method, host, status, durationMs }: RequestReport): void => {
    this.#requests.inc({ method, host, code: status === undefined ? "<error>" : String(status) });
    this.#requestTime.observe({ verb: method }, durationMs / 1000);
  };

  readonly informers: InformerMetrics = {
    listed: (resource) => this.#lists.inc({ resource }),
    failed: (resource, { reason }) => this.#failures.inc({ resource, reason }),
    missed: (resource, count) => this.#missed.inc({ resource }, count),
  };

  /** Registers a gauge of observed state. */
  show({ name, help, labelNames = [], read }: Observable): void {
    const gauge = new Gauge({
      name,
      help,
      labelNames: [...labelNames],
      registers: [this.registry],
      collect: () => {
        // Drop series that no longer exist. For a gauge without labels, reset() would report zero instead.
        if (labelNames.length === 0) gauge.remove();
        else gauge.reset();
        for (const { labels = {}, value } of read()) gauge.set(labels, value);
      },
    });
  }

  leads(name: string, isLeader: boolean): void {
    this.#leader.set({ name }, isLeader ? 1 : 0);
  }

  #counter<Label extends string>(name: string, help: string, labelNames: readonly Label[]): Counter<Label> {
    return new Counter({ name, help, labelNames, registers: [this.registry] });
  }

  #gauge<Label extends string>(name: string, help: string, labelNames: readonly Label[]): Gauge<Label> {
    return new Gauge({ name, help, labelNames, registers: [this.registry] });
  }

  #histogram<Label extends string>(name: string, help: string, label: Label): Histogram<Label> {
    return new Histogram({ name, help, labelNames: [label], buckets: SECONDS, registers: [this.registry] });
  }
}
