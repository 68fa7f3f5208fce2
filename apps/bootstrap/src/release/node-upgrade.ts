import { describeError, type Clock } from "@cluster-os/std";
import { isInstallationDue } from "../server/installation-plan.ts";
import type { InstallAttempt, ReleaseInstaller } from "./installer.ts";
import { requireNextRelease } from "./plan.ts";
import type { NodeProgress, Release, ReleaseOrder } from "./protocol.ts";

/** A failed preparation is repeated after this time, for a node that joined late and keeps getting the order. */
const RETRY_MS = 3_600_000;

export interface NodeUpgradeOptions {
  readonly installer: ReleaseInstaller;
  /** Resolves to the path of the bundle on this node. */
  readonly fetch: (release: Release, holders: readonly string[]) => Promise<string>;
  readonly clock: Clock;
}

/** Follows the leader's orders on one node. The installation restarts this process, so the installer stores the durable state. */
export class NodeUpgrade {
  readonly #options: NodeUpgradeOptions;
  readonly #startedAt: number;
  #task: { readonly id: string; readonly progress: NodeProgress; readonly at: number } | undefined;
  #bundle = "";

  constructor(options: NodeUpgradeOptions) {
    this.#options = options;
    this.#startedAt = Math.round(options.clock.wallTime());
  }

  async order(order: ReleaseOrder): Promise<NodeProgress> {
    const { installer, clock } = this.#options;
    const { id } = order.release;
    const before = this.#task;
    const attempt = await installer.attempt();
    if (attempt?.id === id) return this.#follow(attempt, order);
    if (attempt && !["confirmed", "failed"].includes(attempt.phase))
      return { state: "working", what: "waiting for an earlier installation to roll back" };
    const task = this.#task;
    // A task that finished during the read may have made `attempt` stale.
    const running = [before, task].find((one) => one?.progress.state === "working");
    if (running) return running.progress;
    if (task?.id !== id || (task.progress.state === "failed" && clock.now() - task.at > RETRY_MS))
      return this.#run(id, "fetching and checking the bundle", () => this.#prepare(order));
    if (task.progress.state !== "prepared" || order.action !== "install") return task.progress;
    return this.#run(id, "installing", () => this.#install(order));
  }

  async #follow({ phase, reason }: InstallAttempt, { action }: ReleaseOrder): Promise<NodeProgress> {
    if (phase === "installing") return { state: "working", what: "installing" };
    if (phase === "rolling-back") return { state: "working", what: "rolling back" };
    if (phase === "failed") return { state: "failed", what: reason ?? "the installation failed" };
    if (phase === "trial") {
      if (action !== "confirm") return { state: "trial", startedAt: this.#startedAt };
      await this.#options.installer.confirm();
    }
    return { state: "current" };
  }

  #run(id: string, what: string, work: () => Promise<NodeProgress>): NodeProgress {
    const note = (progress: NodeProgress): NodeProgress => {
      this.#task = { id, progress, at: this.#options.clock.now() };
      return progress;
    };
    void work().then(note, (error: unknown) => note({ state: "failed", what: describeError(error) }));
    return note({ state: "working", what });
  }

  async #prepare({ release, holders }: ReleaseOrder): Promise<NodeProgress> {
    const { installer, fetch } = this.#options;
    const own = { version: await installer.version(), digest: "" };
    // A node that was installed from a newer image is not downgraded.
    if (isInstallationDue({ version: release.version, digest: "" }, own)) return { state: "current" };
    requireNextRelease(own.version, release.version);
    this.#bundle = await fetch(release, holders);
    const { isCurrent, needsReboot } = await installer.check(this.#bundle, release);
    return isCurrent ? { state: "current" } : { state: "prepared", needsReboot };
  }

  async #install({ release, isDrained }: ReleaseOrder): Promise<NodeProgress> {
    const { installer } = this.#options;
    // Days may have passed since the preparation.
    const { isCurrent, needsReboot } = await installer.check(this.#bundle, release);
    if (isCurrent) return { state: "current" };
    if (needsReboot && !isDrained)
      throw new Error("it now needs a reboot, but was not drained; repeat the upgrade");
    await installer.start(this.#bundle, release);
    // Seen only if the installer has no record of the attempt.
    return { state: "failed", what: "the installation did not start; repeat the upgrade" };
  }
}
