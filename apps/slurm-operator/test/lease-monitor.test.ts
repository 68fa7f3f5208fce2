import { SLURM_CLUSTER_NAME, slurmLeaseObject } from "@cluster-os/api";
import type { Lease } from "@cluster-os/kube";
import { Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { LeaseMonitor } from "../src/lease-monitor.ts";
import { lease } from "./fixtures.ts";

const renewed = (second: number, epoch = 4): Lease =>
  slurmLeaseObject(
    SLURM_CLUSTER_NAME,
    lease({ epoch, renewTime: `2026-01-01T00:00:${String(second).padStart(2, "0")}.000000Z` }),
  );

describe("LeaseMonitor", () => {
  it("expires a Lease of 8 s after 9 s, and does not count the same version as a renewal", () => {
    const monitor = new LeaseMonitor();
    monitor.observe(renewed(0), 0);
    monitor.observe(renewed(0), 9000);
    expect([monitor.isExpired(9000), monitor.isExpired(9001)]).to.deep.equal([false, true]);
    monitor.observe(renewed(1), 9001);
    expect(monitor.isExpired(18_001)).to.equal(false);
  });

  it("reports no expiry during an API outage, and restarts the timer afterwards", () => {
    const monitor = new LeaseMonitor();
    monitor.observe(renewed(0), 0);
    monitor.recordApiResponse(1000);
    for (const now of [9001, 60_000]) expect(monitor.isExpired(now)).to.equal(false);
    expect(monitor.requeueAfterMs(60_000)).to.be.above(1000);
    monitor.recordApiResponse(60_000);
    for (let now = 61_000; now <= 69_000; now += 1000) monitor.recordApiResponse(now);
    expect([monitor.isExpired(69_000), monitor.isExpired(69_001)]).to.deep.equal([false, true]);
  });

  it("reports a long expiry after three node-agent Leases, multiplied by the timeout scale", () => {
    for (const [scale, expiryMs, nodeFailureMs] of [
      [1, 9000, 45_000],
      [4, 25_000, 180_000],
    ] as const) {
      const monitor = new LeaseMonitor(new Timeouts(scale));
      monitor.observe(renewed(0), 0);
      expect(monitor.isLongExpired(expiryMs + nodeFailureMs)).to.equal(false);
      expect(monitor.isLongExpired(expiryMs + nodeFailureMs + 1)).to.equal(true);
    }
  });

  it("does not mistake an undetected API outage for an expiry, at any timeout scale", () => {
    for (const scale of [1, 2, 10]) {
      const monitor = new LeaseMonitor(new Timeouts(scale));
      monitor.observe(renewed(0), 0);
      monitor.recordApiResponse(0);
      const longest = 6000 * scale;
      monitor.recordApiResponse(longest);
      expect(monitor.isExpired(longest), `timeout scale ${scale}`).to.equal(false);
    }
  });

  it("requeues at the expiry and at the long expiry, and then stops", () => {
    const monitor = new LeaseMonitor();
    expect(monitor.requeueAfterMs(0)).to.equal(undefined);
    monitor.observe(renewed(0), 0);
    expect(monitor.requeueAfterMs(0)).to.equal(9001);
    expect(monitor.requeueAfterMs(9001)).to.equal(45_000);
    expect(monitor.requeueAfterMs(54_001)).to.equal(undefined);
  });

  it("restarts the timer with each epoch", () => {
    const monitor = new LeaseMonitor();
    monitor.observe(renewed(0), 0);
    monitor.observe(renewed(0, 5), 60_000);
    expect(monitor.isExpired(69_000)).to.equal(false);
  });
});
