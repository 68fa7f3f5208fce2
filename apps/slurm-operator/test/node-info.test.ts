import { clusterNodeObject, KUBERNETES_NODE_REASONS, type Condition } from "@cluster-os/api";
import { expect } from "chai";
import { trimClusterNode } from "../src/trim.ts";
import { nodeInfoOf } from "../src/plan/node-info.ts";

function withReady(status: Condition["status"], reason: string) {
  const ready = { type: "Ready", status, reason, message: "", lastTransitionTime: "2026-06-01T12:00:00Z" };
  return nodeInfoOf(trimClusterNode({ ...clusterNodeObject("n-a"), status: { conditions: [ready] } }), false);
}

describe("nodeInfoOf", () => {
  for (const reason of Object.values(KUBERNETES_NODE_REASONS)) {
    it(`treats ${reason} like a Ready node`, () => {
      expect(withReady("False", reason)).to.deep.equal(withReady("True", "NodeReady"));
    });
  }

  it("does not count on a node without heartbeat or mesh", () => {
    expect(withReady("Unknown", "HeartbeatExpired").isReady).to.equal(false);
    expect(withReady("False", "MostPeersSilent").isReady).to.equal(false);
  });
});
