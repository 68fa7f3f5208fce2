/** Switches the node to the shared /home and /shared, and keeps them bound to the current mount. */
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import type { HomeStatus } from "@cluster-os/api";
import { fileChanged } from "@cluster-os/host";
import type { Trigger } from "@cluster-os/reconcile";
import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import { describeError } from "@cluster-os/std";
import { readFileIfExists } from "@cluster-os/std/drivers";
import type { StorageContext, StorageComponent } from "../context.ts";
import { bind, bindsOf, cover, isCovered, unbind } from "./binds.ts";
import { readManagedAccounts } from "./local.ts";
import { coverAt, readMounts, topMount } from "./mount-table.ts";
import { type HomePaths, homePaths } from "./paths.ts";
import { recordMount } from "./remount.ts";
import { returnToLocal, switchToShared } from "./switch.ts";

/** How often a node with one bind mount per home polls for new homes. After a change, it polls every second for this long. */
const LIST_EVERY_MS = 30_000;
const SHORTEST_PAUSE_MS = 1_000;

export function openHome(
  context: StorageContext,
  paths: HomePaths = homePaths(),
): StorageComponent<HomeStatus> {
  return new Home(context, paths);
}

class Home implements StorageComponent<HomeStatus> {
  readonly triggers: readonly Trigger[];
  readonly #context: StorageContext;
  readonly #paths: HomePaths;
  #status: HomeStatus | undefined;
  #remountedAt: string | undefined;
  /** The local entries of /home. Undefined until this process has checked the covers. */
  #kept: readonly string[] | undefined;
  /** Aborts the work of the current pass on the shared file system. */
  #work = new AbortController();
  /** The desired directories, and when they last changed. */
  #directories: { readonly text: string | undefined; readonly changedAt: number } | undefined;
  #nextSwitchAt = -Infinity;
  #nextListAt = -Infinity;

  constructor(context: StorageContext, paths: HomePaths) {
    this.#context = context;
    this.#paths = paths;
    this.triggers = [
      context.changed,
      context.probe.mountsChanged(paths.root, paths.home, paths.shared),
      fileChanged(paths.directories),
      fileChanged(paths.marker),
    ];
  }

  status(): HomeStatus | undefined {
    if (this.#status === undefined || this.#remountedAt === undefined) return this.#status;
    return { ...this.#status, remountedAt: this.#remountedAt };
  }

  async reconcile(stop: AbortSignal): Promise<number> {
    const work = (this.#work = new AbortController());
    const abort = (): void => work.abort();
    stop.addEventListener("abort", abort);
    try {
      await this.#sync(work.signal);
      return this.#pauseMs();
    } catch (error) {
      const state = existsSync(this.#paths.marker) ? "Unmounted" : "Waiting";
      // A failed search for new homes does not affect the bound ones.
      if (this.#status?.state !== "Shared") this.#report(state, describeError(error));
      throw error;
    } finally {
      stop.removeEventListener("abort", abort);
    }
  }

  async beforeUnmount(): Promise<void> {
    this.#work.abort();
    if (!existsSync(this.#paths.marker)) return;
    this.#kept ??= await cover(this.#paths, this.#context.timeouts());
    this.#report("Unmounted");
    await unbind(bindsOf(await readMounts(), this.#paths, this.#kept), this.#context.timeouts());
  }

  /** The time until a retry of the switch, or a search for new homes, is due. */
  #pauseMs(): number {
    const now = this.#context.clock.now();
    const shortestMs = this.#context.timeouts().ms(SHORTEST_PAUSE_MS);
    const until = (at: number): number => Math.min(RESYNC_MS, Math.max(shortestMs, at - now));
    if (this.#context.mount().state !== "Mounted" || this.#context.desired()?.disabled === true)
      return RESYNC_MS;
    if (this.#status?.state !== "Shared") return until(this.#nextSwitchAt);
    if (this.#kept?.length === 0) return RESYNC_MS;
    return until(this.#hasRecentChange(now) ? now : this.#nextListAt);
  }

  #hasRecentChange(now: number): boolean {
    return now < (this.#directories?.changedAt ?? 0) + LIST_EVERY_MS;
  }

  async #sync(signal: AbortSignal): Promise<void> {
    const paths = this.#paths;
    const isDisabled = this.#context.desired()?.disabled === true;
    await this.#noticeDirectories();
    if (isDisabled) await rm(paths.marker, { force: true });
    if (!existsSync(paths.marker)) {
      // Left by an interrupted copy, or by a node that has stopped using the shared /home.
      const mounts = await readMounts();
      if (coverAt(mounts, paths.home) ?? coverAt(mounts, paths.shared) ?? existsSync(paths.holdJobs))
        await returnToLocal(paths, this.#context.timeouts());
      this.#kept = undefined;
      if (isDisabled) return this.#report("Local");
      if (!(await this.#switch(signal))) return;
    }
    try {
      await this.#maintainBinds(signal);
    } finally {
      // Once the marker exists, SLURM holds jobs automatically until /shared is bound.
      await rm(paths.holdJobs, { force: true });
    }
  }

  /** A new user needs a bind mount soon, and a raised quota may let a failed copy succeed. */
  async #noticeDirectories(): Promise<void> {
    const text = (await readFileIfExists(this.#paths.directories))?.toString("utf8");
    if (this.#directories !== undefined && this.#directories.text === text) return;
    const now = this.#context.clock.now();
    this.#directories = { text, changedAt: now };
    // The leader needs a moment to apply the change.
    this.#nextSwitchAt = Math.min(this.#nextSwitchAt, now + 10_000);
  }

  /** Returns whether the node has switched. */
  async #switch(signal: AbortSignal): Promise<boolean> {
    const { clock } = this.#context;
    const nodeName = this.#context.nodeName();
    const root = topMount(await readMounts(), this.#paths.root);
    if (nodeName === undefined || this.#context.mount().state !== "Mounted" || root?.isCover !== false) {
      this.#report("Local");
      return false;
    }
    if (clock.now() < this.#nextSwitchAt) return false;
    const onCopy = (path: string): void => this.#report("Copying", `copying the local ${path}`);
    const timeouts = this.#context.timeouts();
    const obstacle = await switchToShared({ paths: this.#paths, nodeName, timeouts, signal, onCopy });
    if (obstacle === undefined) return true;
    this.#nextSwitchAt = clock.now() + obstacle.retryMs;
    this.#report("Waiting", obstacle.message);
    return false;
  }

  async #maintainBinds(signal: AbortSignal): Promise<void> {
    const paths = this.#paths;
    const { clock } = this.#context;
    const timeouts = this.#context.timeouts();
    if (this.#kept === undefined || !isCovered(await readMounts(), paths))
      this.#kept = await cover(paths, timeouts);
    const kept = this.#kept;
    const mounts = await readMounts();
    const root = topMount(mounts, paths.root);
    const device = root?.isCover === false ? root.device : undefined;
    const binds = bindsOf(mounts, paths, kept);
    const current = new Set(binds.filter((one) => one.device === device).map(({ target }) => target));
    const isBound = current.has(paths.shared) && (kept.length > 0 || current.has(paths.home));
    if (!isBound && this.#status?.state === "Shared") this.#report("Unmounted");
    await unbind(
      binds.filter((one) => one.device !== device),
      timeouts,
    );

    const { state, id } = this.#context.mount();
    // A stalled mount stays bound: programs then wait for it, and do not fail.
    if (state !== "Mounted" || device === undefined) return this.#report(isBound ? "Shared" : "Unmounted");
    const now = clock.now();
    const isListDue = now >= this.#nextListAt || this.#hasRecentChange(now);
    if (!isBound || (kept.length > 0 && isListDue)) {
      this.#nextListAt = now + LIST_EVERY_MS;
      await bind(paths, kept, this.#context.probe, { timeouts, signal });
    }
    if (id !== undefined) this.#remountedAt = await recordMount(paths.lastMount, id, clock);
    this.#report("Shared", await this.#describeLocalHomes(kept));
  }

  /** An account that became managed after the switch keeps the local home that it had on this node. */
  async #describeLocalHomes(kept: readonly string[]): Promise<string | undefined> {
    if (kept.length === 0) return undefined;
    const names = (await readManagedAccounts(this.#paths))
      .map(({ name }) => name)
      .filter((name) => kept.includes(name));
    if (names.length === 0) return undefined;
    return `on this node a local home hides the shared one of: ${names.join(", ")}; move it out of ${this.#paths.originals}/home and reboot`;
  }

  #report(state: HomeStatus["state"], detail?: string): void {
    const message = detail?.slice(0, 1024);
    if (this.#status?.state === state && this.#status.message === message) return;
    this.#status = { state, ...(message !== undefined && { message }) };
    this.#context.logger.info("the state of /home changed", { state, detail: message });
  }
}
