import { decodeCbor, encodeCbor, generateIdentity, nodeName } from "@cluster-os/identity";
import { NewerFormatError, seededRng } from "@cluster-os/std";
import { expect } from "chai";
import { JoinKey } from "../src/admission/join-key.ts";
import { JoinKeys } from "../src/admission/join-keys.ts";
import { describeDiagnostic } from "../src/diagnostic.ts";
import { openBeacon, signBeacon } from "../src/discovery/beacon.ts";
import type { Release } from "../src/discovery/release.ts";
import { frame, unframe } from "../src/records/frame.ts";
import { decodeNodeState, openNodeStore } from "../src/state.ts";
import { Lan } from "./support/protocols.ts";
import { JOIN_KEY } from "./support/world.ts";

const KEY = new JoinKey(JOIN_KEY);
const OTHER = generateIdentity(seededRng(99));
const FUTURE = { version: "3.0.0", gossip: [6, 7] };
const open = (bytes: Uint8Array) => openBeacon(bytes, new JoinKeys(KEY, () => undefined));

function beacon(release: Release | undefined, key = KEY): Uint8Array {
  const keys = { wireguardKey: new Uint8Array(32).fill(9), sealingKey: new Uint8Array(32).fill(9) };
  const start = { instance: new Uint8Array(8), bootCounter: 1, sequence: 1, seenCount: 1 };
  return signBeacon({ ...keys, ...start, lanSubnets: [], ...(release && { release }) }, OTHER, key);
}

/** Returns a member's diagnostics some time after it received a beacon. */
function reportsAfter(bytes: Uint8Array, ms = 0): string {
  const lan = new Lan(1);
  const { protocol } = lan.add();
  lan.runUntil(() => protocol.members().length === 1);
  protocol.step({ kind: "datagram", from: "192.0.2.9:8686", bytes: frame(bytes) }, lan.now);
  lan.run(ms);
  return protocol.status.diagnostics.map(describeDiagnostic).join();
}

describe("mixed versions", () => {
  it("a node announces its release, outside the MAC that 0.1.0 checks", () => {
    const effects = new Lan(3).add().protocol.step({ kind: "wake" }, 1000);
    const [sent] = effects.flatMap((effect) => (effect.kind === "multicast" ? [unframe(effect.bytes)] : []));
    expect(open(sent ?? expect.fail("no beacon")).release?.gossip).to.deep.equal([4]);
    expect(open(beacon(FUTURE)).mac).to.deep.equal(open(beacon(undefined)).mac);
  });

  it("a node without a common gossip version is reported while it runs", () => {
    expect(reportsAfter(beacon(FUTURE)))
      .to.contain(nodeName(OTHER.nodeId))
      .and.contain("3.0.0");
    expect(reportsAfter(beacon(FUTURE), 70_000)).to.equal("");
  });

  it("the previous release, the next one and unrelated nodes are not reported", () => {
    for (const bytes of [
      beacon(undefined),
      beacon({ version: "0.3.0", gossip: [4, 5] }),
      beacon(FUTURE, new JoinKey(undefined)),
    ])
      expect(reportsAfter(bytes)).to.equal("");
  });

  it("state in a newer format is reported as newer", () => {
    expect(() => decodeNodeState(encodeCbor({ version: 2 }))).to.throw(NewerFormatError, "format 2");
  });

  it("a field that a newer release added survives a rollback", () => {
    const store = openNodeStore(encodeCbor({ ...decodeNodeState(undefined), added: 7 }), () => 0);
    expect(decodeCbor(store.takeDue(0) ?? new Uint8Array())).to.include({ added: 7, bootCounter: 1 });
  });
});
