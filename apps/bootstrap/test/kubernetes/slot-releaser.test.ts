import type { NodeId } from "@cluster-os/identity";
import { silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { SlotReleaser } from "../../src/kubernetes/slot-releaser.ts";

const [a, b, c] = ["a", "b", "c"] as unknown as [NodeId, NodeId, NodeId];
const { signal } = new AbortController();

describe("the slot for etcd membership changes", () => {
  let now = 0;
  let unreachable = new Set<NodeId>();
  let notified: NodeId[] = [];
  let slot: SlotReleaser;

  beforeEach(() => {
    now = 0;
    unreachable = new Set();
    notified = [];
    slot = new SlotReleaser({
      requestRelease: (server) => {
        notified.push(server);
        return unreachable.has(server) ? Promise.reject(new Error("not ready")) : Promise.resolve();
      },
      servers: () => [a, b, c],
      clock: { now: () => now, wallTime: () => now },
      logger: silentLogger,
    });
  });

  it("is not released if it was never taken", async () => {
    await slot.release(signal);
    expect(notified).to.deep.equal([]);
  });

  it("is released once, at the server that granted it", async () => {
    slot.schedule(b);
    await slot.release(signal);
    await slot.release(signal);
    expect(notified).to.deep.equal([b]);
    expect(slot.isPending).to.equal(false);
  });

  it("is released at another server if that one does not respond", async () => {
    unreachable.add(b);
    slot.schedule(b);
    await slot.release(signal);
    expect(notified).to.deep.equal([b, a]);
    expect(slot.isPending).to.equal(false);
  });

  it("is released again until a server responds", async () => {
    unreachable = new Set([a, b, c]);
    slot.schedule(b);
    await slot.release(signal);
    expect(notified).to.deep.equal([b, a, c]);
    expect(slot.isPending).to.equal(true);
    unreachable.delete(c);
    await slot.release(signal);
    expect(slot.isPending).to.equal(false);
  });

  it("is not released by a node that has taken it again", async () => {
    slot.schedule(b);
    slot.cancel();
    await slot.release(signal);
    expect(notified).to.deep.equal([]);
  });

  it("is not released after it has expired", async () => {
    unreachable = new Set([a, b, c]);
    slot.schedule(b);
    now = 180_001;
    await slot.release(signal);
    expect(notified).to.deep.equal([]);
    expect(slot.isPending).to.equal(false);
  });
});
