import { placeholderName, readPlaceholder, type SlurmNodeStatus } from "@cluster-os/api";
import { RESOURCES, type KubeObject } from "@cluster-os/kube";
import { anyOf, distinct, Notifier, type Trigger } from "@cluster-os/reconcile";
import { RESYNC_MS, type LoopSpec } from "@cluster-os/reconcile/drivers";
import { throttled } from "../../../throttled.ts";
import type { RoleContext, Watched } from "../../role.ts";
import { configOf, type SlurmKube } from "../objects.ts";
import type { PoolHost } from "./host.ts";
import { Lender, type NodePool } from "./lender.ts";

export interface PoolLoopOptions extends Pick<
  RoleContext,
  "self" | "watch" | "timeouts" | "clock" | "logger"
> {
  readonly host: PoolHost;
  readonly kube: Pick<SlurmKube, "seen" | "changed">;
  /** A job has started or ended on this node, or its state in SLURM has changed. */
  readonly nodeChanged: Trigger;
}

const STEP_MS = 50;
/** slurmctld frees a job's resources shortly after the node's event. */
const AFTER_EVENT_MS = 2000;
/** The period while a loan waits, or SLURM does not respond. A job's start is an event. */
const WAITING_MS = 10_000;

/** Runs the {@link Lender} on a node that is in the pool. An idle node without loans starts no process. */
export class PoolLoop {
  readonly #options: PoolLoopOptions;
  readonly #podChanges = new Notifier();
  #lender: Lender | undefined;
  #pod: Watched<KubeObject | undefined> | undefined;
  #name: string | undefined;
  /** Undefined until the configuration has been read. */
  #pool: NodePool | "none" | undefined;
  #hadEvent = true;
  #isIdle = false;

  constructor(options: PoolLoopOptions) {
    this.#options = options;
  }

  loop(): LoopSpec {
    const { kube, nodeChanged } = this.#options;
    const events = anyOf(
      distinct(kube.changed, () => [kube.seen()?.config, kube.seen()?.cluster?.metadata.uid, !kube.seen()]),
      this.#podChanges.trigger,
      throttled(nodeChanged, 500),
    );
    const trigger: Trigger = (fire) =>
      events(() => {
        this.#hadEvent = true;
        fire();
      });
    return { name: "slurm pool", triggers: [trigger], round: (signal) => this.#reconcile(signal) };
  }

  /** Undefined until it is known, because slurm-operator deletes the placeholder of a node that reports no pool. */
  status(): Pick<SlurmNodeStatus, "pool"> | undefined {
    if (!this.#lender || !this.#pool) return undefined;
    return this.#pool === "none" ? {} : { pool: this.#lender.status(this.#pool) };
  }

  /** Until its first placeholder exists, a node offers all of its memory to pods. A fixed split waits until the placeholder is gone. */
  get isReadyForJobs(): boolean {
    if (this.#name === undefined) return false;
    const settings = configOf(this.#options.kube.seen()?.config)?.nodes[this.#name];
    return settings?.pool ? this.#lender?.isActive === true : this.#pod?.value === undefined;
  }

  async #reconcile(signal: AbortSignal): Promise<number> {
    const { host, kube, self } = this.#options;
    const lender = (this.#lender ??= new Lender(host, await host.load(), this.#options));
    const node = (this.#name = (await self(signal)).name);
    const objects = kube.seen();
    const config = configOf(objects?.config);
    if (!objects || (objects.cluster && !config)) return RESYNC_MS;
    const settings = objects.cluster && config?.nodes[node];
    if (!settings?.pool) {
      this.#pool = "none";
      await lender.leave(settings !== undefined, signal);
      return RESYNC_MS;
    }
    const pool = { ...settings.pool, node, cpus: settings.cpus, memoryMib: settings.memoryMib };
    if (!this.#pod) {
      this.#pod = this.#options.watch(RESOURCES.pod, placeholderName(node));
      this.#pod.changed(this.#podChanges.notify);
    }
    return this.#lend(lender, pool, signal).finally(() => (this.#pool = pool));
  }

  async #lend(lender: Lender, pool: NodePool, signal: AbortSignal): Promise<number> {
    const { timeouts } = this.#options;
    const hadEvent = this.#hadEvent;
    if (this.#isIdle && !hadEvent) {
      await lender.limitPods(pool, signal);
      return RESYNC_MS;
    }
    this.#hadEvent = false;
    this.#isIdle = false;
    if (await lender.step(pool, readPlaceholder(this.#pod?.value), signal)) return STEP_MS;
    const { free, loans } = lender.status(pool);
    this.#isIdle = loans.length === 0 && free?.memoryMib === pool.memoryMib;
    if (this.#isIdle) return RESYNC_MS;
    if (hadEvent) return timeouts.ms(AFTER_EVENT_MS);
    return !free || loans.some(({ granted, job }) => !granted || job === undefined)
      ? timeouts.ms(WAITING_MS)
      : RESYNC_MS;
  }
}
