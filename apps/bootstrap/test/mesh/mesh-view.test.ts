import { agreementKeyFromPrivate, nodeIdOf, type NodeId } from "@cluster-os/identity";
import { proveAgreementKey } from "@cluster-os/identity/prover";
import { chooseAddressPlan } from "@cluster-os/mesh";
import { expect } from "chai";
import { meshView } from "../../src/mesh/view.ts";
import type { PlacedMember } from "../../src/view.ts";

const nodeId = (index: number): NodeId => nodeIdOf(new Uint8Array(32).fill(index));
const keyOf = (index: number) => agreementKeyFromPrivate(new Uint8Array(32).fill(0x40 + index));
const proofOf = (index: number, of = index) => proveAgreementKey(keyOf(of), "wireguard-key", nodeId(index));
const SELF = nodeId(1);

function member(index: number, status: "alive" | "failed" | "left", hasDescription = true): PlacedMember {
  const description = {
    wireguardKey: keyOf(index).publicKey,
    wireguardProof: proofOf(index),
    wireguardPort: 51820,
  };
  return {
    index,
    meshAddress: `10.86.0.${index}`,
    member: {
      nodeId: nodeId(index),
      status,
      address: hasDescription ? `[fe80::${index}%eth0]:8686` : "",
      description: hasDescription ? description : undefined,
    },
  } as PlacedMember;
}

const viewOf = (...members: readonly PlacedMember[]) => ({
  addressPlan: chooseAddressPlan([]),
  selfIndex: 1,
  members: () => members,
  roster: () => [1, 2, 3].map((index) => ({ nodeId: nodeId(index), index, hasLeft: false })),
});

describe("a node's desired mesh", () => {
  it("has live and failed members as peers, but not members that left", () => {
    const view = meshView(viewOf(member(1, "alive"), member(2, "failed"), member(3, "left")), SELF);
    expect(view?.peers.map(({ index, endpoint }) => [index, endpoint])).to.deep.equal([
      [2, "[fe80::2%eth0]:51820"],
    ]);
    expect(view?.unheard).to.deep.equal([]);
  });

  it("lists the nodes that gossip has not reported yet, or has reported without a description", () => {
    const view = meshView(viewOf(member(1, "alive"), member(2, "alive", false)), SELF);
    expect(view?.peers).to.deep.equal([]);
    expect(view?.unheard).to.deep.equal([2, 3]);
  });

  it("drops a member that announces another member's key, and keeps the key's owner as a peer", () => {
    const impostor = member(2, "alive");
    const proofs = [undefined, proofOf(3), proofOf(2), proofOf(2, 3).fill(0, 60)];
    for (const wireguardProof of proofs) {
      Object.assign(impostor.member.description!, { wireguardKey: keyOf(3).publicKey, wireguardProof });
      const view = meshView(viewOf(member(1, "alive"), impostor, member(3, "alive")), SELF);
      expect(view?.peers.map(({ index }) => index)).to.deep.equal([3]);
      expect(view?.unproven).to.deep.equal([nodeId(2)]);
    }
  });

  it("ignores a next key without a valid proof", () => {
    const next = { nextWireguardKey: keyOf(3).publicKey, nextWireguardProof: proofOf(3) };
    const announcer = member(2, "alive");
    Object.assign(announcer.member.description!, next);
    const view = meshView(viewOf(member(1, "alive"), announcer), SELF);
    expect(view?.peers.map(({ nextKey }) => nextKey)).to.deep.equal([undefined]);
  });

  it("is undefined before the node is admitted", () => {
    expect(meshView({ ...viewOf(), addressPlan: undefined }, SELF)).to.equal(undefined);
  });
});
