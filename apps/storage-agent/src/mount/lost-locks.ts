import { delay } from "@cluster-os/std/drivers";
import {
  FuseCache,
  FuseSessions,
  FuseStatus,
  lostLocksIn,
  lostLocksPauseMs,
  MAX_DUMPED_INODES,
  mayHaveLostSession,
  shouldEmptyCache,
  type LostLocks,
} from "@cluster-os/storage";
import { z } from "zod";
import { IDLE_MS, type CephNode } from "../ceph/node.ts";
import type { DaemonArguments } from "../host.ts";
import { fuseSocket } from "./client.ts";

const CACHE_SIZE = "client_cache_size";
/** ceph-fuse trims once a second. One pass makes the kernel forget its unused files, and another frees their inodes. */
const EMPTYING_MS = 4_000;

/**
 * Makes the files that were locked during an eviction lockable again, by making ceph-fuse drop the inodes that are not in use.
 * Open files, working directories and bind mounts are not affected. The kernel's client recovers automatically.
 */
export class LockRecovery {
  readonly #node: CephNode;
  readonly #wait: (ms: number) => Promise<void>;
  #sessions: FuseSessions | undefined;
  /** Undefined while no file is marked. */
  #loss: { readonly at: number; readonly nextCheckAt: number } | undefined;
  /** True at first, because an earlier agent may have been killed while it emptied the cache. */
  #mustRestoreCache = true;

  constructor(node: CephNode, wait: (ms: number) => Promise<void> = delay) {
    this.#node = node;
    this.#wait = wait;
  }

  async reconcile(): Promise<number> {
    const { clock, logger } = this.#node;
    const response = await this.#send("mds_sessions");
    // MountReconciler handles a ceph-fuse that does not respond.
    if (response === undefined) return IDLE_MS;
    if (this.#mustRestoreCache) await this.#restoreCache();
    const sessions = FuseSessions.parse(response);
    if (mayHaveLostSession(this.#sessions, sessions)) this.#loss = { at: clock.now(), nextCheckAt: 0 };
    this.#sessions = sessions;
    if (this.#loss === undefined || clock.now() < this.#loss.nextCheckAt) return IDLE_MS;

    const { at } = this.#loss;
    // Set first, so that attempts that fail back off too.
    this.#loss = { at, nextCheckAt: clock.now() + lostLocksPauseMs(clock.now() - at) };
    let lostLocks = await this.#findLostLocks();
    if (shouldEmptyCache(lostLocks)) {
      lostLocks = await this.#emptyCache();
      logger.info("emptied ceph-fuse's cache to clear lost file locks", { remaining: lostLocks });
    }
    if (lostLocks === "none") this.#loss = undefined;
    return IDLE_MS;
  }

  async #findLostLocks(): Promise<LostLocks> {
    if ((await this.#query("status", FuseStatus)).inode_count > MAX_DUMPED_INODES) return "unknown";
    return lostLocksIn(await this.#query("dump_cache", FuseCache));
  }

  /** Resolves to what is left, as seen before the cache fills again. */
  async #emptyCache(): Promise<LostLocks> {
    this.#mustRestoreCache = true;
    try {
      await this.#query("config set", z.object({ success: z.string() }), { var: CACHE_SIZE, val: ["0"] });
      await this.#wait(this.#node.timeouts.ms(EMPTYING_MS));
      return await this.#findLostLocks();
    } finally {
      await this.#restoreCache();
    }
  }

  async #restoreCache(): Promise<void> {
    await this.#query("config unset", z.strictObject({}), { var: CACHE_SIZE });
    this.#mustRestoreCache = false;
  }

  async #query<T>(prefix: string, schema: z.ZodType<T>, args?: DaemonArguments): Promise<T> {
    const response = schema.safeParse(await this.#send(prefix, args));
    if (response.success) return response.data;
    throw new Error(
      `cannot clear lost file locks: ceph-fuse gave no valid response to "${prefix}"; see: journalctl -u cluster-os-ceph-fuse@shared`,
    );
  }

  #send(prefix: string, args?: DaemonArguments): Promise<unknown> {
    const { host, roots, timeouts } = this.#node;
    return host.queryDaemon(fuseSocket(roots, "shared"), prefix, timeouts.ms(5_000), args);
  }
}
