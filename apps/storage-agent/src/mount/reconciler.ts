import type { StorageNodeStatus } from "@cluster-os/api";
import { describeError } from "@cluster-os/std";
import { pathExists, writeFileIfChanged } from "@cluster-os/std/drivers";
import {
  CephStatus,
  FsDump,
  hasActiveMds,
  isServing,
  evaluateBrokenMount,
  MOUNT_ATTEMPTS,
  OWN_FAULT_MS,
  stateWhileUnmounted,
  type MountProbe,
} from "@cluster-os/storage";
import { BUSY_MS, clientLogin, healthyPauseMs, IDLE_MS, type CephNode } from "../ceph/node.ts";
import { query } from "../ceph/queries.ts";
import { CephConnectError, type CephConnection } from "../host.ts";
import { CephMount, hasKernelClient, type Attachment, type ClientKind, type MountTarget } from "./client.ts";

type MountStatus = StorageNodeStatus["mount"];

/** Ceph as this node sees it. "degraded": an MDS is active, but something else can stall a client. */
type Service = "serving" | "degraded" | "down" | "unreachable" | "denied";

const EXPLANATIONS: Record<Service, string> = {
  serving: "the mount does not respond although Ceph is healthy",
  degraded: "Ceph is recovering or overloaded",
  down: "waiting for Ceph's metadata server",
  unreachable: "no quorum of Ceph's monitors responds",
  denied: "Ceph does not accept this node's key",
};

/** A wait that lasts longer than this is no longer polled quickly. */
const EAGER_MS = 120_000;

export interface MountReconcilerOptions {
  readonly target: MountTarget;
  monitorAddresses(): readonly string[];
  beforeUnmount(): Promise<void>;
}

/** The file whose presence shows that this node has had the file system mounted. */
export function mountedMarker(clusterDirectory: string, name: MountTarget["name"]): string {
  return `${clusterDirectory}/mounted-${name}`;
}

/** Mounts the file system, watches the mount, and replaces it when it is dead. */
export class MountReconciler {
  readonly #node: CephNode;
  readonly #options: MountReconcilerOptions;
  readonly #mount: CephMount;
  readonly #marker: string;
  #status: MountStatus | undefined;
  #brokenSince: number | undefined;
  #unexplainedSince: number | undefined;
  #failures = 0;
  /** Stays open while a new file system has no MDS yet, because each connection starts a Python process. */
  #connection: CephConnection | undefined;

  constructor(node: CephNode, options: MountReconcilerOptions) {
    this.#node = node;
    this.#options = options;
    this.#mount = new CephMount(node, options.target);
    this.#marker = mountedMarker(node.layout.cluster, options.target.name);
  }

  /** Undefined before the first probe. */
  status(): MountStatus | undefined {
    return this.#status;
  }

  async reconcile(): Promise<number> {
    const attachment = await this.#mount.attachment();
    if (attachment === undefined) return this.#attach();
    this.#disconnect();
    if (attachment.id === undefined) {
      await this.#detach("flush", { state: "Starting", message: "the mount belongs to another cluster" });
      return 0;
    }
    const probe = await this.#mount.probe();
    if (probe !== "ok") return this.#repair(attachment, probe);
    if (this.#status?.state !== "Mounted") await this.#adopt(attachment);
    this.#status = { state: "Mounted", ...attachment };
    this.#brokenSince = this.#unexplainedSince = undefined;
    this.#failures = 0;
    return healthyPauseMs(this.#node);
  }

  /** Unmounts, because the mount is not needed. */
  async release(message: string): Promise<void> {
    this.#disconnect();
    const status: MountStatus = { state: "Starting", message };
    if ((await this.#mount.attachment()) !== undefined) await this.#detach("flush", status);
    this.#status = status;
  }

  /** Unmounts without a flush, because Ceph no longer knows this client. The next pass mounts again. */
  async abort(message: string): Promise<void> {
    if ((await this.#mount.attachment()) !== undefined)
      await this.#detach("abort", { state: "Unavailable", message });
  }

  async #adopt({ client }: Attachment): Promise<void> {
    const { host, logger } = this.#node;
    // Homes and volumes are bound from the other mount, and need their links.
    if (this.#options.target.name === "admin") await this.#mount.forbidLinks();
    await writeFileIfChanged(this.#marker, "", { mode: 0o644 });
    if (client !== "kernel") return;
    await host.limitDirtyPages().catch((error: unknown) => {
      logger.warn("cannot limit the mount's unwritten data", { error: describeError(error) });
    });
  }

  async #attach(): Promise<number> {
    const { clock, logger, timeouts } = this.#node;
    const wasEverMounted = await pathExists(this.#marker);
    const report = (message: string): void => {
      this.#status = { state: stateWhileUnmounted(wasEverMounted, this.#failures), message };
    };
    // Another program unmounted it, or ceph-fuse did when it exited.
    if (this.#status?.id !== undefined) {
      report("the mount has gone");
      await this.#options.beforeUnmount();
    }
    if (this.#status === undefined) report("not mounted yet");
    this.#brokenSince ??= clock.now();
    const busyMs = timeouts.ms(BUSY_MS);
    const pause =
      clock.now() - this.#brokenSince < timeouts.ms(EAGER_MS) ? busyMs : Math.max(busyMs, IDLE_MS);

    const service = await this.#queryCeph();
    if (service !== "down" || wasEverMounted) this.#disconnect();
    const unexplainedForMs = this.#unexplainedForMs(service);
    if (service !== "serving" && service !== "degraded") {
      // Before the first mount, a rejected key only means that the leader has yet to add it.
      this.#failures = service === "denied" && wasEverMounted ? this.#failures + 1 : 0;
      report(EXPLANATIONS[service]);
      return service === "down" ? pause : 2 * pause;
    }
    const client = await this.#chooseClient();
    try {
      await this.#mount.attach(client, this.#options.monitorAddresses());
    } catch (error) {
      // After a power cut, the monitors take dead daemons for healthy ones for a while.
      if (unexplainedForMs >= timeouts.ms(OWN_FAULT_MS)) this.#failures += 1;
      report(describeError(error));
      logger.warn("cannot mount", { path: this.#options.target.path, client, error: describeError(error) });
      return this.#failures < MOUNT_ATTEMPTS ? busyMs : Math.max(busyMs, 3 * IDLE_MS);
    }
    logger.info("mounted the file system", { path: this.#options.target.path, client });
    this.#brokenSince = this.#unexplainedSince = undefined;
    return 0;
  }

  /** The kernel's client, unless it keeps failing: then the two alternate, if the node has both. */
  async #chooseClient(): Promise<ClientKind> {
    const triesFuse =
      this.#failures >= 2 && this.#failures % 2 === 0 && this.#node.host.packages.hasFuseClient();
    return !triesFuse && (await hasKernelClient(this.#node)) ? "kernel" : "fuse";
  }

  async #repair(attachment: Attachment, probe: Exclude<MountProbe, "ok">): Promise<number> {
    const { clock, logger, timeouts } = this.#node;
    this.#brokenSince ??= clock.now();
    const service = probe === "disconnected" ? "serving" : await this.#queryCeph();
    this.#disconnect();
    const { state, replace } = evaluateBrokenMount({
      probe,
      brokenForMs: clock.now() - this.#brokenSince,
      unexplainedForMs: this.#unexplainedForMs(service),
      patience: timeouts.scale,
    });
    const message = probe === "disconnected" ? "ceph-fuse has exited" : EXPLANATIONS[service];
    if (state !== undefined || this.#status?.id !== attachment.id)
      this.#status = { state: state ?? "Unavailable", ...attachment, message };
    if (!replace) return timeouts.ms(2 * BUSY_MS);
    const clientState = await this.#mount.clientState();
    logger.warn("replacing a dead mount", { path: this.#options.target.path, probe, clientState });
    await this.#detach("abort", { state: "MountFailed", message });
    return 0;
  }

  /** For how long nothing about Ceph has explained the trouble. */
  #unexplainedForMs(service: Service): number {
    const now = this.#node.clock.now();
    const isOwn = service === "serving" || service === "denied";
    this.#unexplainedSince = isOwn ? (this.#unexplainedSince ?? now) : undefined;
    return now - (this.#unexplainedSince ?? now);
  }

  async #detach(how: "flush" | "abort", status: MountStatus): Promise<void> {
    this.#status = status;
    await this.#options.beforeUnmount();
    await this.#mount.detach(how);
    this.#brokenSince = this.#unexplainedSince = undefined;
  }

  #disconnect(): void {
    this.#connection?.[Symbol.dispose]();
    this.#connection = undefined;
  }

  /** Leaves the connection open. */
  async #queryCeph(): Promise<Service> {
    try {
      const { send } = (this.#connection ??= await this.#node.host.connectCeph(clientLogin(this.#node)));
      const filesystems = await query(send, "fs dump", FsDump);
      if (!hasActiveMds(filesystems)) return "down";
      return isServing(await query(send, "status", CephStatus), filesystems) ? "serving" : "degraded";
    } catch (error) {
      this.#node.logger.debug("cannot query Ceph", { error: describeError(error) });
      return error instanceof CephConnectError && error.isDenied ? "denied" : "unreachable";
    }
  }
}
