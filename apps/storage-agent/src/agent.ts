import { isDeepStrictEqual } from "node:util";
import {
  StorageNodeSpec,
  type DirectoriesStatus,
  type HomeStatus,
  type StorageNodeStatus,
} from "@cluster-os/api";
import { Loop } from "@cluster-os/reconcile/drivers";
import { describeError, type Clock, type Logger, type Rng } from "@cluster-os/std";
import { waitFor, writeFileAtomic } from "@cluster-os/std/drivers";
import { cephLayout, type StorageRoots } from "@cluster-os/storage";
import { openCeph, type CephParts } from "./ceph/parts.ts";
import type { StorageContext, StoragePart } from "./context.ts";
import { DiskReport } from "./disk-report.ts";
import { exists, makeDirectory, readJson } from "./drivers/files.ts";
import type { Host } from "./host.ts";
import { mountedMarker } from "./mount/keeper.ts";

const ROUND_MS = 1_000;
/** node-agent takes an old report for a sign that the agent is dead. */
const REWRITE_REPORT_MS = 5_000;

export interface AgentOptions {
  readonly roots: StorageRoots;
  readonly mountPoint: string;
  /** An upper limit for the OSD's file. */
  readonly limitBytes: number | undefined;
  readonly host: Host;
  /** How many times slower than usual this machine is. It is asked once the mesh address exists. */
  patience(): Promise<number>;
  openHome(context: StorageContext): StoragePart<HomeStatus>;
  openDirectories(context: StorageContext): StoragePart<DirectoriesStatus>;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

function identityOf({ fsid, node }: StorageNodeSpec): unknown {
  return { fsid, node };
}

/** Runs until `signal` is aborted, or until the node's cluster, name or address changes and the agent must restart. */
export async function runAgent(options: AgentOptions, signal: AbortSignal): Promise<void> {
  await makeDirectory(options.roots.state, 0o711);
  await makeDirectory(options.roots.run, 0o755);
  await new Agent(options, signal).run();
}

class Agent {
  readonly #options: AgentOptions;
  readonly #restart = new AbortController();
  readonly #signal: AbortSignal;
  readonly #disk: DiskReport;
  readonly #home: StoragePart<HomeStatus>;
  readonly #directories: StoragePart<DirectoriesStatus>;
  /** The error of each loop whose last round failed. */
  readonly #problems = new Map<string, string>();
  #desired: StorageNodeSpec | undefined;
  #ceph: CephParts | undefined;
  #cephLoops: Loop[] = [];
  /** What is reported until the mount has been looked at. */
  #waiting: StorageNodeStatus["mount"] = { state: "Starting" };
  #written = { text: "", at: 0 };

  constructor(options: AgentOptions, signal: AbortSignal) {
    const { host, roots, clock, logger, limitBytes } = options;
    this.#options = options;
    this.#signal = AbortSignal.any([signal, this.#restart.signal]);
    this.#disk = new DiskReport(host, roots, clock, limitBytes);
    const context: StorageContext = {
      nodeName: () => this.#desired?.node.name,
      desired: () => this.#desired,
      mount: () => this.#mount(),
      adminRoot: () => this.#ceph?.adminRoot(),
      clock,
      logger,
    };
    this.#home = options.openHome(context);
    this.#directories = options.openDirectories(context);
  }

  async run(): Promise<void> {
    // A restart must not make a working mount look broken, so the first round comes before any report.
    await this.#follow().catch((error: unknown) => this.#problems.set("configuration", describeError(error)));
    if ((await exists(`${this.#options.roots.run}/mount-shared.json`)) && this.#desired?.disabled !== true)
      await waitFor(() => this.#ceph === undefined || this.#ceph.mount.status() !== undefined, {
        what: "the first probe",
        timeoutMs: 5_000,
      }).catch(() => {});
    this.#loop("home", (signal) => this.#home.round(signal));
    this.#loop("directories", (signal) => this.#directories.round(signal));
    this.#loop("report", () => this.#report());
    // The other loops are not awaited. Each can be cut off at any step, and some may be waiting for a dead mount.
    await this.#loop("configuration", () => this.#follow()).stopped;
  }

  #loop(name: string, act: (signal: AbortSignal) => Promise<number | void>): Loop {
    const { clock, rng, logger } = this.#options;
    const round = async (signal: AbortSignal): Promise<number | void> => {
      try {
        const pause = await act(signal);
        this.#problems.delete(name);
        return pause;
      } catch (error) {
        this.#problems.set(name, describeError(error));
        throw error;
      }
    };
    return new Loop({ name, round, everyMs: ROUND_MS, clock, rng, logger }, this.#signal);
  }

  #mount(): StorageNodeStatus["mount"] {
    return this.#ceph?.mount.status() ?? this.#waiting;
  }

  /** Reads the desired state. While its file is missing or invalid, the last one stays in force. */
  async #follow(): Promise<void> {
    const before = this.#desired;
    const desired = (await readJson(`${this.#options.roots.state}/desired.json`, StorageNodeSpec)) ?? before;
    if (desired === undefined) return;
    if (
      this.#ceph !== undefined &&
      before !== undefined &&
      !isDeepStrictEqual(identityOf(before), identityOf(desired))
    )
      return this.#restart.abort(new Error("the node's cluster, name or address has changed"));
    this.#desired = desired;
    if (this.#ceph === undefined) return this.#startCeph(desired);
    await this.#ceph.configure();
    if (!isDeepStrictEqual(before, desired)) for (const loop of this.#cephLoops) loop.poke();
  }

  async #startCeph(desired: StorageNodeSpec): Promise<void> {
    const { host, roots, clock, logger, mountPoint, limitBytes } = this.#options;
    const layout = cephLayout(roots, desired.fsid);
    const state = (await exists(mountedMarker(layout.cluster, "shared"))) ? "Unavailable" : "Starting";
    if (!host.hasAddress(desired.node.address)) {
      this.#waiting = { state, message: `waiting for the mesh address ${desired.node.address}` };
      return;
    }
    this.#waiting = { state };
    const patience = await this.#options.patience();
    const beforeUnmount = async (): Promise<void> => {
      for (const part of [this.#directories, this.#home])
        await part.beforeUnmount?.().catch((error: unknown) => {
          logger.warn("cannot release the bind mounts", { error: describeError(error) });
        });
    };
    const node = { desired: () => this.#desired ?? desired, roots, layout, patience, host, clock, logger };
    this.#ceph = await openCeph(node, { mountPoint, limitBytes, beforeUnmount });
    this.#cephLoops = Object.entries(this.#ceph.rounds).map(([name, round]) => this.#loop(name, round));
  }

  async #report(): Promise<void> {
    const { roots, clock } = this.#options;
    const ceph = this.#ceph;
    const disk = await this.#disk.read(this.#desired, ceph?.osd.state() ?? "Stopped");
    const problems = [...this.#problems].map(([loop, error]) => `${loop}: ${error}`);
    const messages = [disk.message, ...problems, ceph?.leader.refusal()].filter(
      (message) => message !== undefined,
    );
    const status: StorageNodeStatus = {
      ...disk,
      monitor: ceph?.monitor.state(),
      mount: this.#mount(),
      home: this.#home.status(),
      directories: this.#directories.status(),
      cluster: ceph?.leader.report(),
      message: messages.length === 0 ? undefined : messages.join("; ").slice(0, 1000),
    };
    const text = JSON.stringify(status);
    if (text === this.#written.text && clock.now() - this.#written.at < REWRITE_REPORT_MS) return;
    await writeFileAtomic(`${roots.run}/report.json`, text, { mode: 0o644 });
    this.#written = { text, at: clock.now() };
  }
}
