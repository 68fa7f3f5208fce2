import { clusterNodeObject, type ClusterNodeObject, type Condition } from "@cluster-os/api";
import { expect } from "chai";
import { canMount, storageNodeOf } from "../../src/placement/node.ts";

const condition = (type: string, status: Condition["status"], reason = "Test") => {
  return { type, status, reason, message: "", lastTransitionTime: "2026-01-01T00:00:00Z" };
};
const object = (parts: Partial<ClusterNodeObject>) => ({ ...clusterNodeObject("n-a"), ...parts });
const having = (...conditions: Condition[]) => storageNodeOf(object({ status: { conditions } }));

describe("a ClusterNode, as placement sees it", () => {
  it("is up while its heartbeat is, even if Kubernetes is not ready", () => {
    const states = (["True", "False", "Unknown"] as const).map(
      (status) => having(condition("Ready", status))?.isUp,
    );
    expect([...states, having()?.isUp]).to.deep.equal([true, true, false, false]);
  });

  it("does not count before its admission, and is not up after it has left", () => {
    expect(having(condition("Member", "False", "Pending"))).to.equal(undefined);
    const left = having(condition("Member", "False", "Left"), condition("Ready", "False", "Left"));
    expect(left).to.include({ membership: "left", isUp: false });
  });

  it("is deleted, unless it is a running control-plane node", () => {
    const metadata = { name: "n-a", deletionTimestamp: "2026-01-01T00:00:00Z" };
    const conditions = [condition("Ready", "True")];
    const memberships = ["worker", "server"].map(
      (role) => storageNodeOf(object({ metadata, status: { conditions, roles: [role] } }))?.membership,
    );
    expect(memberships).to.deep.equal(["deleted", "member"]);
  });

  it("is selected by its roles and by the node selector", () => {
    const isSelected = (spec: object, selector = {}) => storageNodeOf(object({ spec }), selector)?.isSelected;
    expect([
      isSelected({}),
      isSelected({ roles: ["storage"] }),
      isSelected({ roles: ["worker"] }),
    ]).to.deep.equal([true, true, false]);
    const selector = { disk: "ssd" };
    expect([isSelected({ labels: selector }, selector), isSelected({}, selector)]).to.deep.equal([
      true,
      false,
    ]);
  });

  it("gets no key with an invalid address", () => {
    const mounts = ["10.86.0.1", "10.86.0.1\n[mon]"].map((address) => {
      const status = {
        addresses: [{ type: "Mesh" as const, address }],
        storage: { mount: { state: "Starting" as const } },
      };
      return canMount(storageNodeOf(object({ status }))!);
    });
    expect(mounts).to.deep.equal([true, false]);
  });
});
