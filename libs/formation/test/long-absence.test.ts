import { expect } from "chai";
import { Lan, RING_RETIRE_MS, type ProtocolNode } from "./support/protocols.ts";

const seesAlive = ({ protocol }: ProtocolNode, other: ProtocolNode): boolean =>
  protocol.members().some(({ nodeId, status }) => nodeId === other.nodeId && status === "alive");
const seeEachOther = (...nodes: readonly ProtocolNode[]): boolean =>
  nodes.every((one) => nodes.every((other) => seesAlive(one, other)));

/**
 * While `away` is offline, `newcomer` joins, the gossip key rotates, and all members that `away` knew go
 * offline. Then `away` restarts.
 */
function returnAmongStrangers({ knowsOfRevocation }: { readonly knowsOfRevocation: boolean }) {
  const lan = new Lan(3);
  const [server, away, third] = [lan.add(), lan.add(), lan.add()];
  const on = new Set([server, away, third]);
  lan.isReached = (from, to) => on.has(from) && on.has(to);
  lan.runUntil(() => seeEachOther(server, away, third));
  if (knowsOfRevocation) {
    lan.feed(server, { kind: "revoke", nodeId: third.nodeId });
    lan.runUntil(() => away.protocol.roster!.isRevoked(third.nodeId));
    // Wait for the lazy write.
    lan.run(2_000);
  }
  on.delete(away);

  const newcomer = lan.add();
  on.add(newcomer);
  lan.runUntil(() => server.of("application").length > 0);
  lan.feed(server, { kind: "admit", nodeId: newcomer.nodeId, index: 9 });
  lan.runUntil(() => seeEachOther(server, newcomer));
  lan.run(RING_RETIRE_MS);
  const before = newcomer.protocol.status.ringKey!.sealing;
  lan.feed(server, { kind: "rotate-ring-key" });
  lan.runUntil(() => newcomer.protocol.status.ringKey!.sealing > before);
  lan.run(RING_RETIRE_MS + 1_000);

  on.delete(server);
  on.delete(third);
  away.start(lan.now);
  on.add(away);
  return { lan, on, server, away, newcomer };
}

describe("a member that returns when all members that it knew are offline", () => {
  it("rejoins using the admission records that the others present", () => {
    const { lan, away, newcomer } = returnAmongStrangers({ knowsOfRevocation: false });
    lan.runUntil(() => seeEachOther(away, newcomer));
  });

  it("waits for a known member if it knows of a revocation, because the revoked node could have signed those records", () => {
    const { lan, on, server, away, newcomer } = returnAmongStrangers({ knowsOfRevocation: true });
    lan.run(120_000);
    expect(away.protocol.roster!.isAdmitted(newcomer.nodeId)).to.equal(false);
    on.add(server);
    lan.runUntil(() => seeEachOther(server, away, newcomer));
  });
});
