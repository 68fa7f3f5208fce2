import { parseFileSnapshots, STORAGE_SNAPSHOT_PROGRAM, type StorageClusterReport } from "@cluster-os/api";
import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import { msUntilNextSnapshot, planSnapshots } from "@cluster-os/storage";
import type { CephNode } from "./node.ts";

/** Long enough for the effect of a removal to reach the leader's report. */
const FREEING_STEP_MS = 30_000;
/** While space is short, and there is no snapshot left to remove. */
const NOTHING_TO_FREE_MS = 300_000;
/** Outlasts a failover of the metadata server. */
const TIMEOUT_MS = 120_000;

/** Takes and removes the file system's snapshots, while this node leads Ceph. */
export class Snapshots {
  readonly #node: CephNode;
  readonly #report: () => StorageClusterReport | undefined;
  readonly #canTrim: () => boolean;
  #last: { readonly inputs: string; readonly nextAt: number; readonly usedBytes?: number } | undefined;

  constructor(node: CephNode, report: () => StorageClusterReport | undefined, canTrim: () => boolean) {
    this.#node = node;
    this.#canTrim = canTrim;
    this.#report = report;
  }

  /** Changes when a pass is needed before its time. Undefined while this node cannot manage snapshots. */
  inputs(): string | undefined {
    const report = this.#report();
    const { snapshots, snapshotNodes, node } = this.#node.desired();
    if (report?.available !== true || snapshotNodes?.includes(node.name) !== true) return undefined;
    return JSON.stringify([snapshots, report.nearFull, report.full]);
  }

  async reconcile(): Promise<number> {
    const { clock, logger, timeouts } = this.#node;
    const [space, inputs] = [this.#report(), this.inputs()];
    if (space === undefined || inputs === undefined) return RESYNC_MS;
    if (this.#last?.inputs === inputs && clock.now() < this.#last.nextAt)
      return this.#last.nextAt - clock.now();

    const snapshots = parseFileSnapshots((await this.#run("list")).split("\n"));
    const schedule = this.#node.desired().snapshots;
    const wallTime = clock.wallTime();
    const { create, remove } = planSnapshots({
      snapshots,
      schedule,
      space,
      canTrim: this.#canTrim(),
      usedBytesBefore: this.#last?.usedBytes,
      wallTime,
    });
    if (create.length > 0) await this.#run("create", ...create);
    if (remove.length > 0) await this.#run("remove", ...remove);
    if (space.nearFull && remove.length > 0) logger.warn("removed snapshots to free space", { remove });
    else if (create.length + remove.length > 0) logger.info("changed the snapshots", { create, remove });

    const stepMs =
      snapshots.length > 0 ? Math.min(timeouts.ms(FREEING_STEP_MS), 2 * FREEING_STEP_MS) : NOTHING_TO_FREE_MS;
    const pauseMs = space.nearFull ? stepMs : msUntilNextSnapshot(wallTime);
    this.#last = {
      inputs,
      nextAt: clock.now() + pauseMs,
      ...(space.nearFull && { usedBytes: space.usedBytes }),
    };
    return pauseMs;
  }

  #run(...args: string[]): Promise<string> {
    const { host, roots, timeouts } = this.#node;
    return host.run(STORAGE_SNAPSHOT_PROGRAM, ["--state", roots.state, ...args], timeouts.ms(TIMEOUT_MS));
  }
}
