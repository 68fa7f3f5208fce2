import { mkdir, stat, statfs } from "node:fs/promises";
import { FilePiece, type ReleaseReport, type ReleaseRequest } from "@cluster-os/api";
import { encodeCbor, nodeName } from "@cluster-os/identity";
import { RESOURCES, type KubeClient } from "@cluster-os/kube";
import { describeError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import type { Holder } from "../files/fetching.ts";
import { sizeOf } from "../files/chunks.ts";
import { parseBody, PeerApiError, type PeerHandler } from "../peer-api/protocol.ts";
import { CONTROL_LEASE } from "../server/watches.ts";
import { PackageStore } from "../upgrade/package-store.ts";
import { rolloutCluster, type ClusterOptions } from "./cluster.ts";
import type { BundleCheck, ReleaseInstaller } from "./installer.ts";
import { NodeUpgrade } from "./node-upgrade.ts";
import { inUpgradeOrder, requireNextRelease, settleSeconds, type ReleaseNode } from "./plan.ts";
import { RELEASE_TOPIC, ReleaseOrder, ROLLOUT_FORMAT, type Release, type RolloutState } from "./protocol.ts";
import { ReleaseRollout, type RolloutCluster } from "./rollout.ts";
import { readRollout, rolloutIn } from "./stored-rollout.ts";

const BUSY_MS = 3_000;
const IDLE_MS = 14_000;
const MAX_ATTEMPTS = 3;
/** Left free for etcd and the logs when a bundle is stored. */
const SPARE_BYTES = 1e9;
const BUNDLES = { topic: "bundle-read", extension: "bundle", pieceBytes: 512 * 1024 };

export interface ReleaseManagerOptions extends ClusterOptions {
  /** Where bundles are stored. */
  readonly directory: string;
  readonly installer: ReleaseInstaller;
  readonly holders: (names: readonly string[]) => readonly Holder[];
}

/** Upgrades of Cluster-OS on one node: its own installation, requests on a server, and the rollout on the leader. */
export class ReleaseManager {
  readonly handlers: Readonly<Record<string, PeerHandler>>;
  readonly #options: ReleaseManagerOptions;
  readonly #bundles: PackageStore;
  readonly #cluster: RolloutCluster;
  readonly #rollout: ReleaseRollout;
  #idleUntil = -Infinity;
  #isStarting = false;

  constructor(options: ReleaseManagerOptions) {
    const { self, view, timeouts } = options;
    this.#options = options;
    const signal = (): AbortSignal => timeouts.signal(30_000);
    this.#bundles = new PackageStore({ ...options, kind: BUNDLES, signal });
    const node = new NodeUpgrade({ ...options, fetch: (release, holders) => this.#fetch(release, holders) });
    this.#cluster = rolloutCluster(options, (order) => node.order(order));
    this.#rollout = new ReleaseRollout({ ...options, self: nodeName(self), cluster: this.#cluster });
    this.handlers = {
      ...this.#bundles.handlers,
      [RELEASE_TOPIC]: async (from, body) => {
        if (!view.isServer(from)) throw new PeerApiError(403, "only a server can order an upgrade");
        return encodeCbor(await node.order(parseBody(RELEASE_TOPIC, ReleaseOrder, body)));
      },
    };
  }

  /** Runs one pass on the leader. While a rollout progresses, it returns the time until the next one. */
  async lead(): Promise<number | undefined> {
    const { timeouts, clock, controlPlane, logger } = this.#options;
    if (clock.now() < this.#idleUntil) return undefined;
    // The cache only shows whether there is work. A step acts on what the API returns.
    if (!this.#hasWork(rolloutIn(await controlPlane().watches.releaseRollout.find(this.#kube))))
      return undefined;
    const { rollout, write } = await readRollout(this.#kube);
    if (rollout && this.#hasWork(rollout)) {
      const next = await this.#rollout.step(rollout);
      if ((await write(next)) && next.what !== rollout.what)
        logger.info("Cluster-OS upgrade status changed", { version: next.release.version, state: next.what });
      if (next.state === "upgrading") return timeouts.ms(BUSY_MS);
    }
    // Not scaled: it delays an upgrade that is resumed, and saves only one read.
    this.#idleUntil = clock.now() + IDLE_MS;
    return undefined;
  }

  #hasWork(rollout: RolloutState | undefined): boolean {
    if (!rollout) return false;
    if (rollout.state === "none" || rollout.state === "stopped") return rollout.turn !== undefined;
    if (rollout.state !== "done") return true;
    const upgraded = new Set(rollout.upgraded);
    return this.#options.view
      .members()
      .some(({ member }) => member.status === "alive" && !upgraded.has(member.name));
  }

  async report(): Promise<ReleaseReport> {
    const { rollout } = await readRollout(this.#kube);
    if (!rollout || rollout.state === "none")
      return { state: "none", what: rollout?.what ?? "no upgrade was requested", nodes: [] };
    const { release, state, what } = rollout;
    return { version: release.version, state, what, nodes: await this.#listNodes(rollout) };
  }

  /** Starts an upgrade, or only describes it. Throws a PeerApiError with the reason for a rejection. */
  async request(request: ReleaseRequest): Promise<ReleaseReport> {
    if (this.#isStarting) throw new PeerApiError(409, "another upgrade request is being checked; try again");
    this.#isStarting = true;
    try {
      requireIdle((await readRollout(this.#kube)).rollout);
      const check = await this.#check(request).catch((error: unknown) => {
        throw new PeerApiError(400, `cannot upgrade: ${describeError(error)}`);
      });
      if (request.confirmed !== true)
        return {
          version: check.version,
          state: "planned",
          what: describePlan(check),
          nodes: await this.#listNodes(),
        };
      await this.#start(request, check.version);
      return await this.report();
    } finally {
      this.#isStarting = false;
    }
  }

  async cancel(): Promise<ReleaseReport> {
    await this.#update(
      (rollout) => rollout && { ...rollout, state: "none", what: "the upgrade was cancelled" },
    );
    return this.report();
  }

  async #check({ bundle, debian = false, timeoutSeconds = Infinity }: ReleaseRequest): Promise<BundleCheck> {
    const { installer, timeouts } = this.#options;
    const shortest = settleSeconds(timeouts) + 30;
    if (timeoutSeconds < shortest)
      throw new Error(`the health check needs a timeout of at least ${shortest} seconds`);
    const file = await stat(bundle).catch(() => undefined);
    if (!file?.isFile()) throw new Error(`${bundle} is not a file on this server; copy the bundle there`);
    if (!FilePiece.shape.size.safeParse(file.size).success)
      throw new Error(`${bundle} is empty or exceeds the 2 GiB that nodes can transfer; use another bundle`);
    await this.#requireSpace(file.size);
    const check = await installer.check(bundle, { debian });
    requireNextRelease(await installer.version(), check.version);
    return check;
  }

  async #start(request: ReleaseRequest, version: string): Promise<void> {
    const { self, clock, timeouts } = this.#options;
    const { debian = false, acceptStall = false, timeoutSeconds = timeouts.seconds(600) } = request;
    const sha256 = await this.#bundles.add(request.bundle);
    const bytes = await sizeOf(this.#bundles.path(sha256));
    const release = {
      id: String(Math.round(clock.wallTime())),
      version,
      sha256,
      bytes,
      debian,
      timeoutSeconds,
    };
    await this.#update((before) => {
      requireIdle(before);
      const progress = { state: "upgrading", what: "distributing the bundle" } as const;
      return {
        format: ROLLOUT_FORMAT,
        release,
        from: nodeName(self),
        acceptStall,
        upgraded: [],
        ...progress,
      };
    });
    await this.#bundles.keepOnly(sha256);
  }

  async #update(change: (rollout: RolloutState | undefined) => RolloutState | undefined): Promise<void> {
    for (let tries = 0; tries < MAX_ATTEMPTS; tries += 1) {
      const { rollout, write } = await readRollout(this.#kube);
      const next = change(rollout);
      if (!next || (await write(next))) return;
    }
    throw new PeerApiError(409, "another server keeps changing the upgrade; try again");
  }

  async #fetch({ sha256, bytes }: Release, names: readonly string[]): Promise<string> {
    if ((await sizeOf(this.#bundles.path(sha256))) !== bytes) await this.#requireSpace(bytes);
    for (let tries = 1; ; tries += 1) {
      try {
        return await this.#bundles.get(sha256, this.#options.holders(names));
      } catch (error) {
        if (tries === MAX_ATTEMPTS) throw error;
        await delay(this.#options.timeouts.ms(IDLE_MS));
      }
    }
  }

  async #requireSpace(bytes: number): Promise<void> {
    const { directory } = this.#options;
    await mkdir(directory, { recursive: true, mode: 0o700 });
    const { bavail, bsize } = await statfs(directory);
    const missing = bytes + SPARE_BYTES - bavail * bsize;
    if (missing > 0)
      throw new Error(
        `too little disk space for the bundle; free ${Math.ceil(missing / 1e6)} MB in ${directory}`,
      );
  }

  async #listNodes(rollout?: RolloutState): Promise<ReleaseReport["nodes"]> {
    const lease = await this.#kube.find(RESOURCES.lease, CONTROL_LEASE);
    return inUpgradeOrder(await this.#cluster.nodes(), lease?.spec?.holderIdentity ?? "").map((node) => {
      const { name, role, version } = node;
      return { name, role, version, state: progressOf(node, rollout) };
    });
  }

  get #kube(): KubeClient {
    return this.#options.controlPlane().requireKube();
  }
}

function progressOf(
  { name, isAlive }: ReleaseNode,
  rollout?: RolloutState,
): ReleaseReport["nodes"][number]["state"] {
  if (rollout?.upgraded.includes(name)) return "upgraded";
  if (rollout?.turn?.node === name) return "upgrading";
  return isAlive ? "pending" : "offline";
}

function requireIdle(rollout: RolloutState | undefined): void {
  if (rollout?.state === "upgrading" || rollout?.state === "waiting") {
    const advice = "see `cluster-os upgrade status`, or end it with `cluster-os upgrade cancel`";
    throw new PeerApiError(409, `the upgrade to ${rollout.release.version} is in progress; ${advice}`);
  }
  if (rollout?.turn) {
    const advice = "try again when it has rolled back, or revoke it if it is lost";
    throw new PeerApiError(409, `${rollout.turn.node} is not back from the last upgrade; ${advice}`);
  }
}

function describePlan({ isCurrent, needsReboot }: BundleCheck): string {
  if (isCurrent) return "this server has everything in the bundle; nodes that differ would be upgraded";
  return needsReboot
    ? "nodes with the same packages as this server would be drained and rebooted, one at a time"
    : "nodes with the same packages as this server need no reboot; their jobs and pods would keep running";
}
