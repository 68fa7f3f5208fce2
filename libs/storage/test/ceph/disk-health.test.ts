import { Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { DISK_SAMPLE_MS, nextDiskHealth, type DiskHealth } from "../../src/ceph/index.ts";

/** What a disk does between two samples. */
interface Work {
  readonly requests: number;
  readonly busyMs: number;
  readonly kib?: number;
  readonly queuedMs?: number;
}

const IDLE = { requests: 0, busyMs: 0 };
const SLOW = { requests: 20, busyMs: 6000 };

class Disk {
  run: number | undefined = 1;
  #health: DiskHealth | undefined;
  #at = 0;
  #columns = new Array<number>(17).fill(0);

  after(seconds: number, { requests, busyMs, kib = 4, queuedMs = busyMs }: Work): string | undefined {
    const growth = [0, 0, 0, 0, requests, 0, 2 * kib * requests, queuedMs, 0, busyMs, queuedMs];
    for (const end = this.#at + seconds * 1000; this.#at < end; this.#at += DISK_SAMPLE_MS) {
      this.#columns = this.#columns.map((value, column) => value + (growth[column] ?? 0));
      const sample = { at: this.#at, stat: `   ${this.#columns.join("   ")}\n`, run: this.run };
      this.#health = nextDiskHealth(this.#health, sample, Timeouts.DEFAULT);
    }
    return this.#health?.reason;
  }
}

describe("a disk", () => {
  it("is slow when its requests keep taking 300 ms, and no longer when they do not", () => {
    const disk = new Disk();
    expect([disk.after(60, SLOW), disk.after(60, SLOW)]).to.deep.equal([undefined, "Slow"]);
    expect([disk.after(40, IDLE), disk.after(60, IDLE)]).to.deep.equal(["Slow", undefined]);
  });

  it("is slow when no request ends", () => {
    expect(new Disk().after(120, { requests: 0, busyMs: 10_000 })).to.equal("Slow");
  });

  const healthy: Record<string, Work> = {
    "seeks all the time, with seconds of requests queued": {
      requests: 550,
      busyMs: 10_000,
      queuedMs: 2_000_000,
    },
    "streams over USB 2": { requests: 75, busyMs: 10_000, kib: 4096 },
    "unparks its heads for each rare request": { requests: 2, busyMs: 900 },
    "waits for a slow peer": { requests: 10, busyMs: 120 },
  };
  for (const [title, work] of Object.entries(healthy))
    it(`is healthy if it ${title}`, () => {
      expect(new Disk().after(3600, work)).to.equal(undefined);
    });

  it("is healthy without counters", () => {
    let health: DiskHealth | undefined;
    for (let at = 0; at < 20; at++)
      health = nextDiskHealth(health, { at: at * DISK_SAMPLE_MS, stat: undefined, run: 1 }, Timeouts.DEFAULT);
    expect(health?.reason).to.equal(undefined);
  });

  it("is flapping from its OSD's third restart in half an hour", () => {
    const disk = new Disk();
    disk.after(60, IDLE);
    const reasons = [undefined, 1, undefined, 2, 3, undefined, 4].map((run) => {
      disk.run = run;
      return disk.after(120, IDLE);
    });
    expect(reasons).to.deep.equal([...new Array<undefined>(6).fill(undefined), "Flapping"]);
    expect(disk.after(1500, IDLE)).to.equal(undefined);
  });
});
