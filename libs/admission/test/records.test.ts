import { expect } from "chai";
import { NodeId, RecordError } from "@cluster-os/identity";
import {
  AdmissionError,
  openAdmission,
  openEstablished,
  openRevocation,
  signAdmission,
  signEstablished,
  signRevocation,
} from "../src/index.ts";
import { alice, authority, bob, carol, genesisOf } from "./support.ts";

const genesis = genesisOf();
const { clusterId } = genesis;
const source = { clusterId, authorityKey: authority.publicKey };
const admission = { clusterId, nodeId: carol.identity.nodeId, index: 3, admittedAt: 5 };

describe("records signed by the authority", () => {
  it("round-trip", () => {
    expect(openAdmission(signAdmission(admission, authority), source).payload).to.deep.equal(admission);
    const revocation = { clusterId, nodeId: carol.identity.nodeId, revokedAt: 6, retiredJoinKeys: [] };
    expect(openRevocation(signRevocation(revocation, authority), source).payload).to.deep.equal(revocation);
    const established = {
      clusterId,
      epoch: 1,
      initialiser: bob.identity.nodeId,
      servers: [bob.identity.nodeId],
    };
    expect(openEstablished(signEstablished(established, authority), source).payload).to.deep.equal(
      established,
    );
  });

  it("are valid only if this cluster's authority signed them", () => {
    const forged = signAdmission(admission, alice.identity);
    expect(() => openAdmission(forged, source)).to.throw(RecordError, "an unexpected key");
    const foreign = signAdmission({ ...admission, clusterId: "0".repeat(32) }, authority);
    expect(() => openAdmission(foreign, source)).to.throw(AdmissionError, "belongs to cluster 0000");
  });

  it("are not accepted as another record type", () => {
    const revocation = signRevocation(
      { clusterId, nodeId: carol.identity.nodeId, revokedAt: 6, retiredJoinKeys: [] },
      authority,
    );
    expect(() => openAdmission(revocation, source)).to.throw(RecordError, "type revocation");
  });

  it("never admit a key of small order", () => {
    const nodeId = NodeId.parse(`ed25519:${"00".repeat(32)}`);
    expect(() => signAdmission({ ...admission, nodeId }, authority)).to.throw(AdmissionError, "small order");
  });
});
