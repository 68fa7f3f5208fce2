import { mkdir, stat } from "node:fs/promises";
import { join } from "node:path";
import {
  FilePiece,
  isDebianUpdateDue,
  type DebianUpdateRequest,
  type ReleaseReport,
  type ReleaseRequest,
} from "@cluster-os/api";
import { nodeName } from "@cluster-os/identity";
import { RESOURCES } from "@cluster-os/kube";
import { describeError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { sizeOf } from "../../files/chunks.ts";
import { PeerApiError, type PeerHandler } from "../../peer-api/protocol.ts";
import { CONTROL_LEASE } from "../../server/watches.ts";
import { orderHandlers, type UpgradeCluster } from "../cluster.ts";
import { requireRoom } from "../dpkg.ts";
import { RolloutDriver } from "../driver.ts";
import { describeNodes } from "../nodes.ts";
import { BUNDLES, PackageStore } from "../package-store.ts";
import { StoredState } from "../stored-state.ts";
import { orderPeer, readNodes } from "./cluster.ts";
import type { BundleCheck, ReleaseInstaller } from "./installer.ts";
import { NodeUpgrade } from "./node-upgrade.ts";
import { lacksArchitecture } from "./packages/bundle.ts";
import {
  cancelled,
  inUpgradeOrder,
  isIncluded,
  isRunning,
  reasonToReject,
  requireNextRelease,
  rolloutToAdvance,
  rolloutToShow,
  settleSeconds,
  type ReleaseNode,
} from "./plan.ts";
import {
  BUNDLE_STATE,
  isUpdate,
  RELEASE_TOPIC,
  ReleaseOrder,
  ROLLOUT_FORMAT,
  UPDATE_STATE,
  UPDATE_TOPIC,
  type Bundle,
  type NodeProgress,
  type Release,
  type RolloutState,
  type Update,
} from "./protocol.ts";
import { describeBundle, describeRollout, dryRun } from "./report.ts";
import { RELEASE } from "./strategy.ts";

const BUSY_MS = 3_000;
const IDLE_MS = 14_000;
const MAX_ATTEMPTS = 3;
/** Left free for etcd and the logs when a bundle is stored. */
const SPARE_BYTES = 1e9;

type Rollouts = readonly [bundle: RolloutState | undefined, update: RolloutState | undefined];

/** Bundles and Debian updates on one node: its own installation, requests on a server, and the rollout on the leader. */
export class ReleaseManager {
  readonly handlers: Readonly<Record<string, PeerHandler>>;
  /** Whether the leader last saw a Debian update that runs or has stopped. */
  isUpdateUnfinished = false;
  readonly node: NodeUpgrade;
  readonly #cluster: UpgradeCluster;
  readonly #installer: ReleaseInstaller;
  readonly #directory: string;
  readonly #bundles: PackageStore;
  readonly #driver: RolloutDriver<RolloutState, ReleaseNode, ReleaseOrder, NodeProgress>;
  #idleUntil = -Infinity;
  #isStarting = false;

  constructor(cluster: UpgradeCluster, installer: ReleaseInstaller, isConfiguring = (): boolean => false) {
    const { self, view, peers, settings, timeouts, clock } = cluster.context;
    this.#cluster = cluster;
    this.#installer = installer;
    this.#directory = join(settings.packagesDirectory, "../releases");
    const signal = (): AbortSignal => timeouts.signal(30_000);
    this.#bundles = new PackageStore({ directory: this.#directory, peers, kind: BUNDLES, signal });
    this.node = new NodeUpgrade({
      installer,
      clock,
      isConfiguring,
      fetch: (bundle, names) => this.#fetch(bundle, names),
    });
    const follow = (order: ReleaseOrder): Promise<NodeProgress> => this.node.order(order);
    this.#driver = new RolloutDriver(RELEASE, {
      ...cluster.context,
      cluster,
      nodes: () => readNodes(cluster),
      order: (to, order) => (to.nodeId === self ? follow(order) : orderPeer(cluster, to, order)),
    });
    const serve = (topic: string): typeof this.handlers =>
      orderHandlers(topic, ReleaseOrder, (from) => view.isServer(from), follow);
    this.handlers = { ...this.#bundles.handlers, ...serve(RELEASE_TOPIC), ...serve(UPDATE_TOPIC) };
  }

  /** Runs one pass on the leader. While a rollout progresses, it returns the time until the next one. */
  async lead(): Promise<number | undefined> {
    const { context, controlPlane, kube } = this.#cluster;
    const { timeouts, clock, view } = context;
    if (clock.now() < this.#idleUntil) return undefined;
    const online = (): string[] =>
      view.members().flatMap(({ member }) => (member.status === "alive" ? member.name : []));
    // The cache only shows whether there is work. A step acts on what the API returns.
    const bundle = BUNDLE_STATE.parse((await controlPlane.watches.releaseRollout.find(kube))?.data);
    const update = UPDATE_STATE.parse((await controlPlane.watches.debianRollout.find(kube))?.data);
    this.isUpdateUnfinished = isRunning(update) || update?.state === "stopped";
    if (await this.#startIfDue([bundle, update])) return timeouts.ms(BUSY_MS);
    if (!rolloutToAdvance(bundle, update, online)) return undefined;
    const rollout = rolloutToAdvance(...(await this.#read()), online);
    const next = rollout && (await this.#driver.round(this.#stored(rollout.release)));
    if (next?.state === "upgrading") return timeouts.ms(BUSY_MS);
    // Not scaled: it delays an upgrade that is resumed, and saves only one read.
    this.#idleUntil = clock.now() + IDLE_MS;
    return undefined;
  }

  async #startIfDue(cached: Rollouts): Promise<boolean> {
    const { context, controlPlane, kube } = this.#cluster;
    const { schedule, acceptStall = false } = context.clusterSettings.current.debianUpdates ?? {};
    const isDue = (rollouts: Rollouts): boolean =>
      isDebianUpdateDue(schedule, Number(rollouts[1]?.release.id ?? 0), context.clock.wallTime()) &&
      reasonToReject(rollouts) === undefined;
    if (this.#isStarting || !isDue(cached)) return false;
    const kubernetes = (await controlPlane.watches.kubernetesUpgrade.find(kube))?.data?.["state"];
    if (kubernetes === "upgrading" || kubernetes === "waiting" || !isDue(await this.#read())) return false;
    await this.#start(this.#updateOf({}), { acceptStall, isScheduled: true });
    return true;
  }

  async report(): Promise<ReleaseReport> {
    const rollout = rolloutToShow(await this.#read());
    if (!rollout || rollout.state === "none")
      return { state: "none", what: rollout?.what ?? "no upgrade was requested", nodes: [] };
    return describeRollout(rollout, await this.#nodes());
  }

  /** Starts an upgrade, or only describes it. Throws a PeerApiError with the reason for a rejection. */
  requestBundle(request: ReleaseRequest): Promise<ReleaseReport> {
    const { confirmed, debian = false, acceptStall = false } = request;
    return this.#request(request, async () => {
      const check = await this.#check(request.bundle, debian).catch((error: unknown) => {
        throw new PeerApiError(400, `cannot upgrade: ${describeError(error)}`);
      });
      if (confirmed !== true) return describeBundle(check, await this.#nodes());
      const sha256 = await this.#bundles.add(request.bundle);
      const bytes = await sizeOf(this.#bundles.path(sha256));
      await this.#start(
        { ...this.#basics(request), debian, version: check.version, sha256, bytes },
        { acceptStall },
      );
      await this.#bundles.keepOnly(sha256);
      return this.report();
    });
  }

  /** Like {@link requestBundle}, for an update from apt sources. */
  requestUpdate(request: DebianUpdateRequest): Promise<ReleaseReport> {
    const { confirmed, nodes: only, acceptStall = false } = request;
    return this.#request(request, async () => {
      const nodes = (await this.#nodes()).filter((node) => isIncluded({ only }, node));
      const absent = only?.find((one) => !nodes.some(({ name, isAlive }) => name === one && isAlive));
      if (absent !== undefined)
        throw new PeerApiError(400, `${absent} is not an online node; see \`cluster-os status\``);
      if (confirmed !== true) return dryRun(this.#updateOf(request), nodes, this.#driver, () => delay(1000));
      await this.#start(this.#updateOf(request), { acceptStall, only });
      return this.report();
    });
  }

  async cancel(): Promise<ReleaseReport> {
    const shown = rolloutToShow(await this.#read());
    const nodes = await readNodes(this.#cluster);
    if (shown) await this.#stored(shown.release).change((rollout) => rollout && cancelled(rollout, nodes));
    return this.report();
  }

  async #request(
    { timeoutSeconds = Infinity }: DebianUpdateRequest,
    handle: () => Promise<ReleaseReport>,
  ): Promise<ReleaseReport> {
    const shortest = settleSeconds(this.#cluster.context.timeouts) + 30;
    if (timeoutSeconds < shortest)
      throw new PeerApiError(
        400,
        `cannot upgrade: the health check needs a timeout of at least ${shortest} seconds`,
      );
    if (this.#isStarting) throw new PeerApiError(409, "another upgrade request is being checked; try again");
    this.#isStarting = true;
    try {
      requireIdle(await this.#read());
      return await handle();
    } finally {
      this.#isStarting = false;
    }
  }

  async #check(bundle: string, debian: boolean): Promise<BundleCheck> {
    const file = await stat(bundle).catch(() => undefined);
    if (!file?.isFile()) throw new Error(`${bundle} is not a file on this server; copy the bundle there`);
    if (!FilePiece.shape.size.safeParse(file.size).success)
      throw new Error(`${bundle} is empty or exceeds the 2 GiB that nodes can transfer; use another bundle`);
    await this.#requireSpace(file.size);
    const check = await this.#installer.check(bundle, { debian });
    requireNextRelease(await this.#installer.version(), check.version);
    for (const [architecture, names] of await this.#cluster.architectures())
      if (!check.architectures?.includes(architecture))
        throw lacksArchitecture(architecture, describeNodes(names));
    return check;
  }

  #basics({ timeoutSeconds }: DebianUpdateRequest): { id: string; timeoutSeconds: number } {
    const { clock, timeouts } = this.#cluster.context;
    return {
      id: String(Math.round(clock.wallTime())),
      timeoutSeconds: timeoutSeconds ?? timeouts.seconds(600),
    };
  }

  #updateOf(request: DebianUpdateRequest): Update {
    const { proxy, debianUpdates } = this.#cluster.context.clusterSettings.current;
    const { driver, mirror = debianUpdates?.mirror } = request;
    const apt = {
      ...(mirror !== undefined && { mirror }),
      ...(proxy && { proxy }),
      ...(driver && { driver }),
    };
    return { ...this.#basics(request), debian: true, apt };
  }

  async #start(
    release: Release,
    options: Pick<RolloutState, "acceptStall" | "only" | "isScheduled">,
  ): Promise<void> {
    const what = isUpdate(release) ? "looking for updates" : "distributing the bundle";
    const from = nodeName(this.#cluster.context.self);
    const scope = isUpdate(release) && !release.apt.driver && !options.only && { includesLateNodes: true };
    const settings = { format: ROLLOUT_FORMAT, release, from, ...options, ...scope } as const;
    requireIdle(await this.#read());
    await this.#stored(release).change((before) => {
      requireIdle([before]);
      return { ...settings, upgraded: [], state: "upgrading", what };
    });
  }

  #stored(release: Release): StoredState<RolloutState> {
    return new StoredState(this.#cluster.kube, isUpdate(release) ? UPDATE_STATE : BUNDLE_STATE);
  }

  async #read(): Promise<Rollouts> {
    const read = (format: typeof BUNDLE_STATE) => new StoredState(this.#cluster.kube, format).read();
    return Promise.all([read(BUNDLE_STATE), read(UPDATE_STATE)]);
  }

  async #fetch({ sha256, bytes }: Bundle, names: readonly string[]): Promise<string> {
    if ((await sizeOf(this.#bundles.path(sha256))) !== bytes) await this.#requireSpace(bytes);
    for (let tries = 1; ; tries += 1) {
      try {
        return await this.#bundles.get(sha256, this.#cluster.holders(names));
      } catch (error) {
        if (tries === MAX_ATTEMPTS) throw error;
        await delay(this.#cluster.context.timeouts.ms(IDLE_MS));
      }
    }
  }

  async #requireSpace(bytes: number): Promise<void> {
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    await requireRoom("/", this.#directory, bytes + SPARE_BYTES);
  }

  async #nodes(): Promise<readonly ReleaseNode[]> {
    const lease = await this.#cluster.kube.find(RESOURCES.lease, CONTROL_LEASE);
    return inUpgradeOrder(await readNodes(this.#cluster), lease?.spec?.holderIdentity ?? "");
  }
}

function requireIdle(rollouts: readonly (RolloutState | undefined)[]): void {
  const reason = reasonToReject(rollouts);
  if (reason !== undefined) throw new PeerApiError(409, reason);
}
