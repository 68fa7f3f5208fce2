import type { NodeId } from "@cluster-os/identity";
import { silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { SlotReturn } from "../../src/kubernetes/slot-return.ts";

const [a, b, c] = ["a", "b", "c"] as unknown as [NodeId, NodeId, NodeId];
const { signal } = new AbortController();

describe("the slot for etcd membership changes", () => {
  let now = 0;
  let unreachable = new Set<NodeId>();
  let notified: NodeId[] = [];
  let slot: SlotReturn;

  beforeEach(() => {
    now = 0;
    unreachable = new Set();
    notified = [];
    slot = new SlotReturn({
      tell: (server) => {
        notified.push(server);
        return unreachable.has(server) ? Promise.reject(new Error("not ready")) : Promise.resolve();
      },
      servers: () => [a, b, c],
      clock: { now: () => now, wallTime: () => now },
      logger: silentLogger,
    });
  });

  it("is not released if it was never taken", async () => {
    await slot.giveBack(signal);
    expect(notified).to.deep.equal([]);
  });

  it("is released once, at the server that granted it", async () => {
    slot.owe(b);
    await slot.giveBack(signal);
    await slot.giveBack(signal);
    expect(notified).to.deep.equal([b]);
    expect(slot.isOwed).to.equal(false);
  });

  it("is released at another server if that one does not respond", async () => {
    unreachable.add(b);
    slot.owe(b);
    await slot.giveBack(signal);
    expect(notified).to.deep.equal([b, a]);
    expect(slot.isOwed).to.equal(false);
  });

  it("is released again until a server responds", async () => {
    unreachable = new Set([a, b, c]);
    slot.owe(b);
    await slot.giveBack(signal);
    expect(notified).to.deep.equal([b, a, c]);
    expect(slot.isOwed).to.equal(true);
    unreachable.delete(c);
    await slot.giveBack(signal);
    expect(slot.isOwed).to.equal(false);
  });

  it("is not released by a node that has taken it again", async () => {
    slot.owe(b);
    slot.keep();
    await slot.giveBack(signal);
    expect(notified).to.deep.equal([]);
  });

  it("is not released after it has expired", async () => {
    unreachable = new Set([a, b, c]);
    slot.owe(b);
    now = 180_001;
    await slot.giveBack(signal);
    expect(notified).to.deep.equal([]);
    expect(slot.isOwed).to.equal(false);
  });
});
