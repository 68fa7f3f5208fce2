import { describeError, type Clock } from "@cluster-os/std";
import { isInstallationDue } from "../../server/installation-plan.ts";
import type { InstallAttempt, PackageSource, ReleaseInstaller } from "./installer.ts";
import { requireNextRelease } from "./plan.ts";
import { isUpdate, type Bundle, type NodeProgress, type ReleaseOrder } from "./protocol.ts";

/** A failed preparation is repeated after this time, for a node that joined late and keeps getting the order. */
const RETRY_MS = 3_600_000;
/** The leader repeats the order to install more often than this, until it has the result. */
const ORDER_MS = 30_000;

export interface NodeUpgradeOptions {
  readonly installer: ReleaseInstaller;
  /** Resolves to the path of the bundle on this node. */
  readonly fetch: (release: Bundle, holders: readonly string[]) => Promise<string>;
  readonly clock: Clock;
  /** Whether `spec.hosts` is being applied, which uses the same installer. */
  readonly isConfiguring?: () => boolean;
}

interface Task {
  readonly id: string;
  readonly progress: NodeProgress;
  readonly at: number;
}

/** Follows the leader's orders on one node. The installation restarts this process, so the installer stores the durable state. */
export class NodeUpgrade {
  readonly #options: NodeUpgradeOptions;
  readonly #startedAt: number;
  /** The latest task of each kind. A finished bundle's orders can arrive between those of an update. */
  readonly #tasks = new Map<string, Task>();
  readonly #sources = new Map<string, PackageSource>();
  #orderedAt = -Infinity;

  constructor(options: NodeUpgradeOptions) {
    this.#options = options;
    this.#startedAt = Math.round(options.clock.wallTime());
  }

  /** Whether this node prepares or installs an upgrade. Waiting for its turn or for its jobs does not count. */
  get isActive(): boolean {
    const isWorking = [...this.#tasks.values()].some(({ progress }) => progress.state === "working");
    return isWorking || this.#options.clock.now() - this.#orderedAt < ORDER_MS;
  }

  /** Lets the next order repeat a failed preparation of updates, because the apt sources or keys may have changed. */
  forgetFailedUpdate(): void {
    if (this.#tasks.get("updates")?.progress.state === "failed") this.#tasks.delete("updates");
  }

  async order(order: ReleaseOrder): Promise<NodeProgress> {
    const { installer, clock } = this.#options;
    const { id } = order.release;
    if (order.action !== "prepare") this.#orderedAt = clock.now();
    const before = [...this.#tasks.values()];
    const attempt = await installer.attempt();
    if (attempt?.id === id) return this.#follow(attempt, order);
    if (this.#options.isConfiguring?.()) return { state: "working", what: "applying spec.hosts" };
    if (attempt && !["confirmed", "failed"].includes(attempt.phase))
      return { state: "working", what: "waiting for an earlier installation to roll back" };
    const task = this.#tasks.get(kindOf(order));
    // A task that finished during the read may have made `attempt` stale.
    const running = [...before, ...this.#tasks.values()].find((one) => one.progress.state === "working");
    if (running) return running.progress;
    if (task?.id !== id || (task.progress.state === "failed" && clock.now() - task.at > RETRY_MS))
      return this.#run(order, `fetching and checking the ${kindOf(order)}`, () => this.#prepare(order));
    if (task.progress.state !== "prepared" || order.action !== "install") return task.progress;
    return this.#run(order, "installing", () => this.#install(order));
  }

  async #follow({ phase, reason, problem }: InstallAttempt, { action }: ReleaseOrder): Promise<NodeProgress> {
    if (phase === "installing") return { state: "working", what: "installing" };
    if (phase === "rolling-back") return { state: "working", what: "rolling back" };
    if (phase === "failed") return { state: "failed", what: reason ?? "the installation failed" };
    if (phase === "trial") {
      if (action !== "confirm" || problem !== undefined)
        return { state: "trial", startedAt: this.#startedAt, ...(problem !== undefined && { problem }) };
      await this.#options.installer.confirm();
    }
    return { state: "current" };
  }

  #run(order: ReleaseOrder, what: string, work: () => Promise<NodeProgress>): NodeProgress {
    const note = (progress: NodeProgress): NodeProgress => {
      this.#tasks.set(kindOf(order), { id: order.release.id, progress, at: this.#options.clock.now() });
      return progress;
    };
    void work().then(note, (error: unknown) => note({ state: "failed", what: describeError(error) }));
    return note({ state: "working", what });
  }

  async #prepare(order: ReleaseOrder): Promise<NodeProgress> {
    const { installer, fetch } = this.#options;
    const { release, holders } = order;
    if (!isUpdate(release)) {
      const own = { version: await installer.version(), digest: "" };
      // A node that was installed from a newer image is not downgraded.
      if (isInstallationDue({ version: release.version, digest: "" }, own)) return { state: "current" };
      requireNextRelease(own.version, release.version);
    }
    const source = await (isUpdate(release) ? installer.download(release.apt) : fetch(release, holders));
    const { isCurrent, needsReboot, hasCeph, changes, heldBack } = await installer.check(source, release);
    const held = heldBack.length > 0 && { heldBack: [...heldBack] };
    const prepared = { state: "prepared", needsReboot, hasCeph, ...held } as const;
    this.#sources.delete(kindOf(order));
    if (isUpdate(release) && release.apt.isDryRun) return { ...prepared, changes: [...changes] };
    this.#sources.set(kindOf(order), source);
    if (isCurrent && isUpdate(release)) await installer.recordUpdate();
    return isCurrent ? { state: "current", ...held } : prepared;
  }

  async #install(order: ReleaseOrder): Promise<NodeProgress> {
    const { installer } = this.#options;
    const { release, isDrained } = order;
    const source = this.#sources.get(kindOf(order));
    if (source === undefined) throw new Error("a dry run cannot be installed");
    // Days may have passed since the preparation.
    const { isCurrent, needsReboot } = await installer.check(source, release);
    if (isCurrent) return { state: "current" };
    if (needsReboot && !isDrained)
      throw new Error("it now needs a reboot, but was not drained; repeat the upgrade");
    await installer.start(source, release);
    // Seen only if the installer has no record of the attempt.
    return { state: "failed", what: "the installation did not start; repeat the upgrade" };
  }
}

function kindOf({ release }: ReleaseOrder): string {
  return isUpdate(release) ? "updates" : "bundle";
}
