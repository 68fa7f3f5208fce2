import { createServer, type Server } from "node:http";
import { describeError, type Logger } from "@cluster-os/std";
import type { KubeObject } from "../object.ts";
import type { Informer } from "../informer/informer.ts";
import type { LeaderElector } from "../leader/elector.ts";
import type { KubeMetrics } from "./metrics.ts";

/** The interface that the manager needs from a controller. `Controller` of @cluster-os/reconcile implements it. */
export interface ManagedController {
  readonly name: string;
  readonly isHealthy: boolean;
  start(): void;
  stop(graceMs: number): Promise<void>;
  /** Aborts the running work and resolves only when it has ended. Default: `stop(0)`. */
  abort?(): Promise<void>;
}

type AnyInformer = Pick<Informer<KubeObject>, "hasSynced" | "synced" | "start" | "stop"> & {
  readonly resource: { readonly plural: string };
};

export interface ManagerOptions {
  readonly logger: Logger;
  /** Without an elector, every process runs its controllers. */
  readonly elector?: LeaderElector;
  /**
   * Starts the informers only after the election. A standby then costs little memory and one watch, and a failover takes one
   * list of each resource longer.
   */
  readonly hasColdStandby?: boolean;
  readonly metrics?: KubeMetrics;
  /** The address for /healthz, /readyz and /metrics. Default: no HTTP server. Port 0 picks a free port. */
  readonly listen?: { readonly port: number; readonly host?: string };
  /** The time that running reconciles get to finish at shutdown, in milliseconds. Default 30 s. */
  readonly graceMs?: number;
}

/**
 * Runs the controllers of one process. It syncs the caches, waits for leadership and starts the controllers. At shutdown it
 * releases the Lease last, so that the next leader never overlaps with a running reconcile.
 */
export class Manager {
  readonly #options: ManagerOptions;
  readonly #informers: AnyInformer[] = [];
  readonly #controllers: ManagedController[] = [];
  readonly #running: ManagedController[] = [];
  readonly #cleanups: (() => Promise<void>)[] = [];
  #server: Server | undefined;

  constructor(options: ManagerOptions) {
    this.#options = options;
  }

  /** The listening port, once {@link run} has started the HTTP server. */
  get port(): number | undefined {
    const address = this.#server?.address();
    return typeof address === "object" ? address?.port : undefined;
  }

  addInformer(...informers: readonly AnyInformer[]): this {
    this.#informers.push(...informers);
    return this;
  }

  addController(...controllers: readonly ManagedController[]): this {
    this.#controllers.push(...controllers);
    return this;
  }

  /** Registers the last step of a shutdown, such as closing a server whose port the next manager of this process needs. */
  addCleanup(cleanup: () => Promise<void>): this {
    this.#cleanups.push(cleanup);
    return this;
  }

  /** Runs until `signal` is aborted or a successor is ready to lead, then shuts down gracefully. Rejects if startup fails. */
  async run(signal: AbortSignal): Promise<void> {
    const { logger, elector, graceMs = 30_000 } = this.#options;
    const stopRequested = new Promise<void>((resolve) => {
      if (signal.aborted) resolve();
      signal.addEventListener("abort", () => resolve(), { once: true });
      void elector?.relieved().then(resolve);
    });
    try {
      await this.#listen();
      await Promise.race([this.#start(signal), stopRequested]);
      await stopRequested;
    } finally {
      logger.info("stopping");
      if (elector?.hasLost === true) await this.#abortControllers();
      await Promise.all(this.#informers.map((informer) => informer.stop()));
      await Promise.all(this.#running.map((controller) => controller.stop(graceMs)));
      await elector?.stop();
      await Promise.all([this.#close(), ...this.#cleanups.map((cleanup) => cleanup())]);
      logger.info("stopped");
    }
  }

  /** Returns the problems for /healthz, which a restart may fix. */
  sick(): readonly string[] {
    const stuck = this.#running
      .filter(({ isHealthy }) => !isHealthy)
      .map(({ name }) => `controller ${name} is stuck`);
    const { elector } = this.#options;
    return elector === undefined || elector.isHealthy
      ? stuck
      : [...stuck, "the lease was not renewed in time"];
  }

  /** Returns the problems for /readyz: the caches that have not synced. */
  missing(): readonly string[] {
    const { elector, hasColdStandby } = this.#options;
    if (hasColdStandby === true && elector?.isStandby === true) return [];
    return this.#informers
      .filter(({ hasSynced }) => !hasSynced)
      .map(({ resource }) => `the cache of ${resource.plural} is not synced`);
  }

  async #start(signal: AbortSignal): Promise<void> {
    const { logger, hasColdStandby = false } = this.#options;
    if (hasColdStandby) await this.#elect();
    if (signal.aborted) return;
    for (const informer of this.#informers) informer.start();
    await Promise.all(this.#informers.map((informer) => informer.synced()));
    logger.info("caches are synced", { count: this.#informers.length });
    if (!hasColdStandby) await this.#elect();
    // Do not start controllers after a stop during startup.
    if (signal.aborted) return;
    for (const controller of this.#controllers) {
      this.#running.push(controller);
      controller.start();
    }
    logger.info("controllers started", { names: this.#running.map(({ name }) => name) });
  }

  /** Without the Lease, the controllers get no time to finish their work. */
  async #abortControllers(): Promise<void> {
    await Promise.all(this.#running.splice(0).map((one) => one.abort?.() ?? one.stop(0)));
  }

  async #elect(): Promise<void> {
    const { elector, metrics } = this.#options;
    if (elector === undefined) return;
    metrics?.leads(elector.name, false);
    elector.start();
    await elector.elected();
    metrics?.leads(elector.name, true);
  }

  /** Resolves once the port is free for the next manager. */
  async #close(): Promise<void> {
    const server = this.#server;
    if (server === undefined) return;
    await new Promise((resolve) => {
      server.close(resolve);
      server.closeAllConnections();
    });
  }

  async #listen(): Promise<void> {
    const { listen, metrics, logger } = this.#options;
    if (listen === undefined) return;
    const server = createServer((request, response) => {
      const respond = (status: number, text: string, type = "text/plain; charset=utf-8"): void =>
        void response.writeHead(status, { "content-type": type }).end(text);
      const respondToProbe = (problems: readonly string[]): void =>
        respond(problems.length === 0 ? 200 : 503, `${problems.length === 0 ? "ok" : problems.join("\n")}\n`);
      if (request.method !== "GET") return respond(405, "only GET\n");
      switch (request.url) {
        case "/healthz":
          return respondToProbe(this.sick());
        case "/readyz":
          return respondToProbe(this.missing());
        case "/metrics":
          if (metrics === undefined) return respond(404, "metrics are not enabled\n");
          return void metrics.registry.metrics().then(
            (text) => respond(200, text, metrics.registry.contentType),
            (error: unknown) => respond(500, `${describeError(error)}\n`),
          );
        default:
          return respond(404, "only /healthz, /readyz and /metrics are here\n");
      }
    });
    this.#server = server;
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      server.listen(listen.port, listen.host, resolve);
    });
    logger.info("listening", { port: this.port });
  }
}
