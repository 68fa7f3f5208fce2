import { stat } from "node:fs/promises";
import type { DiskProblem } from "@cluster-os/api";
import { DISK_SAMPLE_MS, nextDiskHealth, type DiskHealth } from "@cluster-os/storage";
import { describeDevice, deviceOf, readDeviceStat } from "../drivers/block-device.ts";
import type { CephNode } from "./node.ts";

export interface WatchedOsd {
  readonly directory: string;
  readonly socket: string;
  readonly isUp: boolean;
}

interface Watched {
  readonly health: DiskHealth;
  /** Kept for the time when the disk is absent. */
  readonly device: string | undefined;
  readonly name: string | undefined;
}

/** Samples the disks of this node's OSDs. It never reads from the disks themselves, which may hang. */
export class DiskMonitor {
  readonly #node: CephNode;
  #disks = new Map<string, Watched>();

  constructor(node: CephNode) {
    this.#node = node;
  }

  problems(): DiskProblem[] | undefined {
    const problems = [...this.#disks].flatMap(([directory, { health, name = directory }]) =>
      health.reason ? [{ disk: name, reason: health.reason }] : [],
    );
    // OSDs can share a disk.
    const unique = new Map(problems.map((problem) => [problem.disk, problem]));
    return problems.length > 0 ? [...unique.values()] : undefined;
  }

  async reconcile(osds: readonly WatchedOsd[]): Promise<number> {
    const disks = new Map<string, Watched>();
    for (const osd of osds) disks.set(osd.directory, await this.#sample(osd));
    this.#disks = disks;
    return DISK_SAMPLE_MS;
  }

  async #sample({ directory, socket, isUp }: WatchedOsd): Promise<Watched> {
    const { clock, timeouts, logger } = this.#node;
    const before = this.#disks.get(directory);
    const device = await deviceOf(`${directory}/block`);
    const sample = {
      stat: device && (await readDeviceStat(device)),
      at: clock.now(),
      // Each process creates a new socket.
      run: isUp ? (await stat(socket).catch(() => undefined))?.mtimeMs : undefined,
    };
    const health = nextDiskHealth(before?.health, sample, timeouts);
    const name =
      device === undefined || device === before?.device ? before?.name : await describeDevice(device);
    if (health.reason !== before?.health.reason)
      logger.warn("a disk's health has changed", { disk: name, health: health.reason ?? "Healthy" });
    return { health, device: device ?? before?.device, name };
  }
}
