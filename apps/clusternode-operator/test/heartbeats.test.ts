import { Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import type { Lease } from "@cluster-os/kube";
import { Heartbeats } from "../src/heartbeats.ts";

function lease(renewTime?: string, leaseDurationSeconds = 15): Lease {
  const spec = { leaseDurationSeconds, ...(renewTime !== undefined && { renewTime }) };
  return { apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata: { name: "node-n-a" }, spec };
}

describe("Heartbeats", () => {
  it("requests a reconcile when a heartbeat starts, but not for each renewal", () => {
    const heartbeats = new Heartbeats();
    expect(heartbeats.evaluate("n-a", 0)).to.equal("never");
    expect(heartbeats.observe("n-a", lease(), 0)).to.equal(true);
    expect(heartbeats.observe("n-a", lease("t1"), 1000)).to.equal(true);
    expect(heartbeats.observe("n-a", lease("t2"), 6000)).to.equal(false);
    expect(heartbeats.observe("n-a", lease("t3"), 11_000)).to.equal(false);
    expect(heartbeats.evaluate("n-a", 12_000)).to.equal("fresh");
  });

  it("schedules a check for expiry, and detects the expiry then", () => {
    const heartbeats = new Heartbeats();
    heartbeats.observe("n-a", lease("t1"), 0);
    heartbeats.observe("n-a", lease("t2"), 5000);
    const inMs = heartbeats.nextCheckMs("n-a", 6000) as number;
    expect(inMs).to.equal(14_001);
    expect(heartbeats.evaluate("n-a", 6000 + inMs)).to.equal("expired");
    expect(heartbeats.nextCheckMs("n-a", 6000 + inMs)).to.equal(undefined);
    expect(heartbeats.observe("n-a", lease("t3"), 30_000)).to.equal(true);
    expect(heartbeats.evaluate("n-a", 30_000)).to.equal("fresh");
  });

  it("ignores observations from before a restart", () => {
    const heartbeats = new Heartbeats();
    heartbeats.observe("n-a", lease("t1"), 0);
    heartbeats.observe("n-a", lease("t2"), 5000);
    heartbeats.restart(60_000);
    expect(heartbeats.evaluate("n-a", 74_000)).to.equal("unjudged");
    expect(heartbeats.evaluate("n-a", 75_001)).to.equal("expired");
    expect(heartbeats.observe("n-a", lease("t3"), 66_000)).to.equal(true);
    expect(heartbeats.evaluate("n-a", 66_000)).to.equal("fresh");
  });

  it("expires no heartbeat while the watch is stale, and then waits a full lease", () => {
    const heartbeats = new Heartbeats();
    const renew = (beat: string, now: number): void => {
      heartbeats.recordEvent(now);
      heartbeats.observe("a", lease(beat), now);
    };
    renew("t1", 0);
    renew("t2", 5_000);
    // The API server that serves the watch loses power.
    expect(heartbeats.evaluate("a", 21_000)).to.equal("unjudged");
    expect(heartbeats.nextCheckMs("a", 21_000)).to.be.within(1000, 15_000);
    // The watch reconnects to another server, and the first event is for another Lease.
    heartbeats.recordEvent(30_000);
    expect(heartbeats.evaluate("a", 30_000)).to.equal("unjudged");
    for (let now = 32_000; now <= 46_000; now += 2000) heartbeats.recordEvent(now);
    expect(heartbeats.evaluate("a", 46_000)).to.equal("expired");
  });

  it("forgets a node whose Lease was deleted", () => {
    const heartbeats = new Heartbeats();
    heartbeats.observe("n-a", lease("t1"), 0);
    expect(heartbeats.observe("n-a", undefined, 1000)).to.equal(true);
    expect(heartbeats.evaluate("n-a", 1000)).to.equal("never");
    // Only an unknown node needs a reconcile for a Lease that was never renewed.
    expect(heartbeats.observe("n-a", lease(), 2000)).to.equal(true);
  });

  it("applies the timeout scale to the stale-watch limit", () => {
    const [unscaled, scaled] = [new Heartbeats(), new Heartbeats(new Timeouts(10))];
    for (const heartbeats of [unscaled, scaled]) {
      heartbeats.recordEvent(0);
      heartbeats.observe("n-a", lease("t1", 20), 0);
      heartbeats.observe("n-a", lease("t2", 20), 1000);
    }
    expect(unscaled.evaluate("n-a", 30_000)).to.equal("unjudged");
    expect(scaled.evaluate("n-a", 30_000)).to.equal("expired");
  });
});
