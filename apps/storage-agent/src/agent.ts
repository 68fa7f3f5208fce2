import { isDeepStrictEqual } from "node:util";
import {
  StorageNodeSpec,
  type DirectoriesStatus,
  type HomeStatus,
  type StorageNodeStatus,
} from "@cluster-os/api";
import { directoryChanged } from "@cluster-os/host";
import { distinct, Notifier } from "@cluster-os/reconcile";
import { Loop, RESYNC_MS, type LoopSpec } from "@cluster-os/reconcile/drivers";
import { describeError, Timeouts, type Clock, type Logger, type Rng } from "@cluster-os/std";
import { pathExists, waitFor, writeFileAtomic } from "@cluster-os/std/drivers";
import { cephLayout, type StorageRoots } from "@cluster-os/storage";
import { disksDirectory } from "./ceph/disk-store.ts";
import { BUSY_MS } from "./ceph/node.ts";
import { openCeph, type CephComponents } from "./ceph/components.ts";
import type { StorageContext, StorageComponent } from "./context.ts";
import { DiskReport, type DiskFacts } from "./disk-report.ts";
import { makeDirectory, readJson } from "./drivers/files.ts";
import type { Host } from "./host.ts";
import { mountedMarker } from "./mount/reconciler.ts";
import { prepareTakeover } from "./takeover/prepare.ts";

/** node-agent considers this agent dead when the report is a minute old. */
const REWRITE_REPORT_MS = 15_000;

export interface AgentOptions {
  readonly roots: StorageRoots;
  readonly mountPoint: string;
  /** An upper limit for the OSD's file. */
  readonly limitBytes: number | undefined;
  readonly host: Host;
  /** Called once the mesh address exists. */
  queryTimeouts(): Promise<Timeouts>;
  openHome(context: StorageContext): StorageComponent<HomeStatus>;
  openDirectories(context: StorageContext): StorageComponent<DirectoriesStatus>;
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
  readonly #home: StorageComponent<HomeStatus>;
  readonly #directories: StorageComponent<DirectoriesStatus>;
  /** The error of each loop whose last pass failed. */
  readonly #problems = new Map<string, string>();
  /** Fires when the agent's state may have changed. Each loop selects from it what it depends on. */
  readonly #changed = new Notifier();
  readonly #diskChanged = new Notifier();
  readonly #resources = new DisposableStack();
  #desired: StorageNodeSpec | undefined;
  #ceph: CephComponents | undefined;
  #timeouts = Timeouts.DEFAULT;
  /** What is reported until the first probe of the mount. */
  #waiting: StorageNodeStatus["mount"] = { state: "Starting" };
  #written = { text: "", at: 0 };

  constructor(options: AgentOptions, signal: AbortSignal) {
    const { host, roots, clock, logger, limitBytes } = options;
    this.#options = options;
    this.#signal = AbortSignal.any([signal, this.#restart.signal]);
    this.#disk = new DiskReport(host, roots, clock, limitBytes);
    const inputs = (): unknown => [this.#desired, this.#mount(), this.#ceph?.adminRoot()];
    const context: StorageContext = {
      nodeName: () => this.#desired?.node.name,
      desired: () => this.#desired,
      mount: () => this.#mount(),
      adminRoot: () => this.#ceph?.adminRoot(),
      changed: distinct(this.#changed.trigger, inputs),
      timeouts: () => this.#timeouts,
      probe: host.probe,
      clock,
      logger,
    };
    this.#home = options.openHome(context);
    this.#directories = options.openDirectories(context);
  }

  async run(): Promise<void> {
    using _resources = this.#resources;
    // A restart must not make a working mount look broken, so the first reconcile pass precedes any report.
    await this.#follow().catch((error: unknown) => this.#problems.set("configuration", describeError(error)));
    if (
      (await pathExists(`${this.#options.roots.run}/mount-shared.json`)) &&
      this.#desired?.disabled !== true
    )
      await waitFor(() => this.#ceph === undefined || this.#ceph.mount.status() !== undefined, {
        what: "the first probe",
        timeoutMs: 5_000,
      }).catch(() => {});
    for (const [name, component] of Object.entries({ home: this.#home, directories: this.#directories }))
      this.#startLoop({ name, triggers: component.triggers, round: (signal) => component.reconcile(signal) });
    this.#startLoop({
      name: "report",
      triggers: [
        distinct(this.#changed.trigger, () => [
          this.#desired,
          this.#ceph?.osd.state(),
          this.#ceph?.disks.states(),
          this.#status(),
        ]),
        this.#diskChanged.trigger,
        directoryChanged(disksDirectory(this.#options.roots)),
      ],
      round: () => this.#report(),
    });
    // The other loops are not awaited. Each can be cut off at any step, and some may be waiting for a dead mount.
    await this.#startLoop({
      name: "configuration",
      triggers: [
        directoryChanged(
          this.#options.roots.state,
          (name) => name === "desired.json" || name === "ceph.conf",
        ),
        distinct(this.#changed.trigger, () => this.#ceph?.monitor.addresses()),
      ],
      round: async () => {
        await this.#follow();
        return this.#desired !== undefined && this.#ceph === undefined ? BUSY_MS : RESYNC_MS;
      },
    }).stopped;
  }

  /**
   * Only passes change the agent's state, so the other loops are notified after each one. A pass may also change it before
   * a long wait, such as a copy, so they are notified every second while it lasts, unless `isPassive` is set.
   */
  #startLoop(spec: LoopSpec, { isPassive = false }: { readonly isPassive?: boolean } = {}): Loop {
    const { clock, rng, logger } = this.#options;
    const round = async (signal: AbortSignal): Promise<number | void> => {
      const progress = isPassive ? undefined : setInterval(this.#changed.notify, BUSY_MS).unref();
      try {
        const pause = await spec.round(signal);
        this.#problems.delete(spec.name);
        return pause;
      } catch (error) {
        this.#problems.set(spec.name, describeError(error));
        throw error;
      } finally {
        clearInterval(progress);
        this.#changed.notify();
      }
    };
    return new Loop({ ...spec, round, clock, rng, logger }, this.#signal);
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
    // An unchanged object makes the comparisons of the triggers cheap.
    if (!isDeepStrictEqual(before, desired)) this.#desired = desired;
    if (this.#ceph === undefined) return this.#startCeph(desired);
    await this.#ceph.configure();
  }

  async #startCeph(desired: StorageNodeSpec): Promise<void> {
    const { host, roots, clock, logger, mountPoint, limitBytes } = this.#options;
    const layout = cephLayout(roots, desired.fsid);
    const state = (await pathExists(mountedMarker(layout.cluster, "shared"))) ? "Unavailable" : "Starting";
    if (!host.hasAddress(desired.node.address)) {
      this.#waiting = { state, message: `waiting for the mesh address ${desired.node.address}` };
      return;
    }
    this.#waiting = { state };
    const timeouts = (this.#timeouts = await this.#options.queryTimeouts());
    const beforeUnmount = async (): Promise<void> => {
      for (const component of [this.#directories, this.#home])
        await component.beforeUnmount?.().catch((error: unknown) => {
          logger.warn("cannot release the bind mounts", { error: describeError(error) });
        });
    };
    const node = { desired: () => this.#desired ?? desired, roots, layout, timeouts, host, clock, logger };
    if (await prepareTakeover(node, this.#options.rng)) return this.#follow();
    const changed = this.#changed.trigger;
    const ceph = (this.#ceph = await openCeph(node, { mountPoint, limitBytes, changed, beforeUnmount }));
    this.#resources.use(directoryChanged(layout.cluster)(this.#diskChanged.notify));
    this.#resources.defer(() => ceph.leader.disconnect());
    for (const loop of ceph.loops) this.#startLoop(loop);
    this.#startLoop(ceph.openFiles, { isPassive: true });
  }

  /** The report, with the given facts about the disks. */
  #status(disk: DiskFacts = {}): StorageNodeStatus {
    const ceph = this.#ceph;
    const problems = [...this.#problems].map(([loop, error]) => `${loop}: ${error}`);
    const messages = [disk.message, ...problems, ceph?.leader.rejection()].filter(
      (message) => message !== undefined,
    );
    return {
      ...disk,
      diskProblems: ceph?.diskMonitor.problems(),
      monitor: ceph?.monitor.state(),
      ceph: ceph?.upgrade.status(),
      mount: this.#mount(),
      home: this.#home.status(),
      directories: this.#directories.status(),
      cluster: ceph?.leader.report(),
      message: messages.length === 0 ? undefined : messages.join("; ").slice(0, 1000),
    };
  }

  async #report(): Promise<number> {
    const { roots, clock } = this.#options;
    const disk = await this.#disk.read(
      this.#desired,
      this.#ceph?.osd.state() ?? "Stopped",
      this.#ceph?.disks.states(),
    );
    const text = JSON.stringify(this.#status(disk));
    const remainingMs = this.#written.at + REWRITE_REPORT_MS - clock.now();
    if (text === this.#written.text && remainingMs > 0) return remainingMs;
    await writeFileAtomic(`${roots.run}/report.json`, text, { mode: 0o644 });
    this.#written = { text, at: clock.now() };
    return REWRITE_REPORT_MS;
  }
}
