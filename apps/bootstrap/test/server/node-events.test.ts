import { clusterNodeObject } from "@cluster-os/api";
import type { KubeClient } from "@cluster-os/kube";
import { seededRng, silentLogger, Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { NodeEvents } from "../../src/server/node-events.ts";

/** Returns an event recorder on a fake API that has at most one ClusterNode, and the objects that it creates. */
function api(hasNode: boolean) {
  const created: Record<string, unknown>[] = [];
  const node = { ...clusterNodeObject("n-a"), metadata: { name: "n-a", uid: "u-1" } };
  const kube = {
    timeouts: Timeouts.DEFAULT,
    find: () => Promise.resolve(hasNode ? node : undefined),
    create: (_: unknown, object: Record<string, unknown>) => Promise.resolve(void created.push(object)),
  } as unknown as KubeClient;
  const clock = { now: () => 0, wallTime: () => 1_700_000_000_000 };
  const events = new NodeEvents({
    kube,
    instance: "n-server",
    clock,
    rng: seededRng(1),
    logger: silentLogger,
  });
  return { events, created };
}

describe("events of the servers' bootstrap", () => {
  const cases = [
    { event: { kind: "admitted", index: 4 }, reason: "NodeAdmitted", note: /index 4/ },
    { event: { kind: "left" }, reason: "NodeLeft", note: /keeps its index/ },
  ] as const;
  for (const { event, reason, note } of cases) {
    it(`${reason} is recorded on the ClusterNode, by its uid`, async () => {
      const { events, created } = api(true);
      await events.emit("n-a", event);
      await Promise.resolve();
      expect(created).to.have.length(1);
      expect(created[0]).to.deep.include({
        reason,
        type: "Normal",
        reportingInstance: "n-server",
        regarding: { apiVersion: "cluster-os.dev/v1alpha1", kind: "ClusterNode", name: "n-a", uid: "u-1" },
      });
      expect(created[0]?.["note"]).to.match(note);
    });
  }

  it("no event is recorded for a node without a ClusterNode", async () => {
    const { events, created } = api(false);
    await events.emit("n-a", { kind: "left" });
    expect(created).to.deep.equal([]);
  });
});
