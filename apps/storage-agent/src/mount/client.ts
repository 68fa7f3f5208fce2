import { randomUUID } from "node:crypto";
import { mkdir } from "node:fs/promises";
import { CEPH_FILESYSTEM_NAME, STORAGE_FLUSH_PROGRAM } from "@cluster-os/api";
import { describeError } from "@cluster-os/std";
import {
  delay,
  pathExists,
  readTextIfExists,
  writeFileAtomic,
  writeFileIfChanged,
} from "@cluster-os/std/drivers";
import {
  keyOfKeyring,
  MONITOR_PORT,
  mountTypeAt,
  type MountProbe,
  type StorageRoots,
} from "@cluster-os/storage";
import { z } from "zod";
import { controlUnit } from "../ceph/daemon.ts";
import type { CephNode } from "../ceph/node.ts";
import { readJson } from "../drivers/files.ts";

export type ClientKind = "kernel" | "fuse";

/** Lets a restarted agent recognize its mount. */
const MountRecord = z.object({ id: z.string(), fsid: z.string() });

export interface Attachment {
  readonly client: ClientKind;
  /** Absent if the agent did not make this mount for the current cluster. */
  readonly id: string | undefined;
}

export interface MountTarget {
  /** The instance of cluster-os-ceph-fuse@.service. */
  readonly name: "shared" | "admin";
  readonly path: string;
  readonly entity: string;
}

const MOUNT_TIMEOUT_S = 30;
const PROBE_WAIT_MS = 3_000;
const UMOUNT = ["--lazy", "--no-canonicalize", "--internal-only"];

/** The admin socket that cluster-os-ceph-fuse@.service gives ceph-fuse. */
export function fuseSocket(roots: StorageRoots, name: MountTarget["name"]): string {
  return `${roots.run}/fuse-${name}.asok`;
}

/** Whether the kernel has the CephFS client, built in or as a module. */
export async function hasKernelClient({ host, timeouts }: CephNode): Promise<boolean> {
  const isLoaded = async (): Promise<boolean> => /\tceph$/m.test(await host.readProc("filesystems"));
  if (await isLoaded()) return true;
  await host.run("modprobe", ["ceph"], timeouts.ms(60_000)).catch(() => {});
  return isLoaded();
}

/** One mount of the file system's root. Only child processes touch it while it is mounted. */
export class CephMount {
  readonly #node: CephNode;
  readonly #target: MountTarget;
  readonly #unit: string;
  readonly #recordPath: string;
  #probe: Promise<MountProbe> | undefined;

  constructor(node: CephNode, target: MountTarget) {
    this.#node = node;
    this.#target = target;
    this.#unit = `cluster-os-ceph-fuse@${target.name}.service`;
    this.#recordPath = `${node.roots.run}/mount-${target.name}.json`;
  }

  async attachment(): Promise<Attachment | undefined> {
    const type = mountTypeAt(await this.#node.host.readProc("self/mountinfo"), this.#target.path);
    if (type !== "ceph" && type !== "fuse.ceph-fuse") return undefined;
    const record = await readJson(this.#recordPath, MountRecord);
    const id = record?.fsid === this.#node.desired().fsid ? record.id : undefined;
    return { client: type === "ceph" ? "kernel" : "fuse", id };
  }

  /** A probe that hangs is awaited again, not repeated: it cannot be cancelled. */
  async probe(): Promise<MountProbe> {
    this.#probe ??= this.#node.host.probe.stat(this.#target.path).then(
      () => "ok",
      (error) => (describeError(error).includes("not connected") ? "disconnected" : "error"),
    );
    const waiting = new AbortController();
    const timeout = delay(this.#node.timeouts.ms(PROBE_WAIT_MS), waiting.signal).then(
      (): MountProbe => "hanging",
    );
    const result = await Promise.race([this.#probe, timeout]).finally(() => waiting.abort());
    if (result !== "hanging") this.#probe = undefined;
    return result;
  }

  /** ceph-fuse's map epochs and sessions, which show why it hangs. Empty for the kernel's client, which logs to dmesg. */
  async clientState(): Promise<Record<string, unknown>> {
    const { host, roots, timeouts } = this.#node;
    const query = (prefix: string): Promise<unknown> =>
      host.queryDaemon(fuseSocket(roots, this.#target.name), prefix, timeouts.ms(PROBE_WAIT_MS));
    return { status: await query("status"), sessions: await query("mds_sessions") };
  }

  async attach(client: ClientKind, monitorAddresses: readonly string[]): Promise<void> {
    // A ceph-fuse of an earlier attempt could still mount.
    await controlUnit(this.#node, "stop", this.#unit);
    if ((await this.attachment()) !== undefined) return;
    if (!(await pathExists(this.#target.path)))
      await mkdir(this.#target.path, { recursive: true, mode: 0o555 });
    const record = { id: randomUUID(), fsid: this.#node.desired().fsid };
    await writeFileAtomic(this.#recordPath, JSON.stringify(record), { mode: 0o644 });
    this.#probe = undefined;
    await (client === "kernel" ? this.#mountByKernel(monitorAddresses) : this.#mountByFuse());
  }

  /** Any node can put a link into the file system, which would lead root to this node's own files. */
  async forbidLinks(): Promise<void> {
    const { host, timeouts } = this.#node;
    const options = "remount,bind,noatime,nosuid,nodev,nosymfollow";
    await host.run(
      "mount",
      ["--no-canonicalize", "--internal-only", "-o", options, "none", this.#target.path],
      timeouts.ms(15_000),
    );
  }

  /** Flushes what it can, unless the mount is dead, and then fails all requests that still wait for it. */
  async detach(how: "flush" | "abort"): Promise<void> {
    const { host, timeouts } = this.#node;
    const { path } = this.#target;
    if (how === "flush") await this.#flush();
    try {
      await host.run("umount", ["--force", ...UMOUNT, path], timeouts.ms(15_000));
    } catch (error) {
      if ((await this.attachment()) !== undefined) throw error;
    }
    this.#probe = undefined;
    await controlUnit(this.#node, "stop", this.#unit);
  }

  async #flush(): Promise<void> {
    const { host, logger, timeouts } = this.#node;
    const { name, path } = this.#target;
    const flushed =
      name === "shared"
        ? host.run(STORAGE_FLUSH_PROGRAM, [])
        : host.run("sync", ["--file-system", path], timeouts.ms(30_000));
    await flushed.catch((error: unknown) => {
      logger.warn("unmounting without a complete flush", { path, error: describeError(error) });
    });
  }

  async #mountByKernel(monitorAddresses: readonly string[]): Promise<void> {
    const { host, layout, timeouts } = this.#node;
    const { path, entity } = this.#target;
    const secretFile = `${layout.keys}/${entity}.secret`;
    const key = keyOfKeyring((await readTextIfExists(layout.keyring(entity))) ?? "");
    if (key === undefined) throw new Error(`${layout.keyring(entity)} is missing or has no key`);
    await writeFileIfChanged(secretFile, key, { mode: 0o600 });
    const seconds = timeouts.seconds(MOUNT_TIMEOUT_S);
    const options = [
      `mon_addr=${monitorAddresses.map((address) => `${address}:${MONITOR_PORT}`).join("/")}`,
      `secretfile=${secretFile}`,
      `conf=${layout.conf}`,
      `mount_timeout=${seconds}`,
      "ms_mode=prefer-crc,recover_session=clean,noatime,nosuid,nodev",
    ];
    const source = `${entity.replace(/^client\./, "")}@${this.#node.desired().fsid}.${CEPH_FILESYSTEM_NAME}=/`;
    await host.run("mount", ["-t", "ceph", source, path, "-o", options.join(",")], 3_000 * seconds);
  }

  async #mountByFuse(): Promise<void> {
    const { host, roots, clock, timeouts } = this.#node;
    const { name, path, entity } = this.#target;
    await writeFileIfChanged(`${roots.run}/fuse-${name}.env`, `ENTITY=${entity}\nMOUNT_POINT=${path}\n`, {
      mode: 0o644,
    });
    await controlUnit(this.#node, "start", this.#unit);
    const deadline = clock.now() + timeouts.ms(MOUNT_TIMEOUT_S * 1000);
    while ((await this.attachment()) === undefined) {
      const isRunning = (await host.units.state(this.#unit)) === "active";
      if (!isRunning || clock.now() > deadline)
        throw new Error(`ceph-fuse did not mount ${path}; see: journalctl -u ${this.#unit}`);
      await delay(300);
    }
  }
}
