import { expect } from "chai";
import * as fc from "fast-check";
import { seededRng } from "@cluster-os/std";
import { resolveReportedAddress, compareAddresses, withoutZone } from "../src/address.ts";
import { Awareness } from "../src/detector/awareness.ts";
import { defaultMembershipConfig as config } from "../src/config.ts";
import { RecordStore } from "../src/gossip/record-store.ts";
import { ProbeOrder } from "../src/detector/probe-order.ts";
import { Prober } from "../src/detector/prober.ts";
import { Redialler } from "../src/sync/redialler.ts";
import { Relays } from "../src/detector/relays.ts";
import { bootCounterOf, firstIncarnation } from "../src/table/self.ts";
import { compareMembers, syncHash } from "../src/sync/sync.ts";
import type { MemberDigest } from "../src/wire/message.ts";
import { identityNumber, range } from "./mini-network.ts";

const ids = range(1, 9).map((number) => identityNumber(number).nodeId);

describe("reported addresses", () => {
  const table: [string, string, string | undefined][] = [
    ["[fe80::7]:1", "[fe80::2%eth1]:1", "[fe80::7%eth1]:1"],
    ["[fe80::7%ib0]:1", "[fe80::2%eth1]:1", "[fe80::7%eth1]:1"],
    ["[fe80::7]:1", "10.0.0.2:1", undefined],
    ["[fd00::7]:1", "10.0.0.2:1", "[fd00::7]:1"],
    ["10.0.0.7:1", "[fe80::2%eth1]:1", "10.0.0.7:1"],
    ["", "[fe80::2%eth1]:1", undefined],
    ["two words", "[fe80::2%eth1]:1", undefined],
  ];
  for (const [address, reporter, expected] of table) {
    it(`${address || "none"} reported by ${reporter} is ${expected ?? "unusable"}`, () => {
      expect(resolveReportedAddress(address, reporter)).to.equal(expected);
    });
  }

  it("are sent without a zone", () => {
    expect(withoutZone("[fe80::7%eth0]:1")).to.equal("[fe80::7]:1");
    expect(withoutZone("10.0.0.7:1")).to.equal("10.0.0.7:1");
  });

  it("are ordered: link-local, other IPv6, IPv4", () => {
    const sorted = ["[fe80::2%eth0]:1", "[fe80::3%eth0]:1", "[fd00::1]:1", "10.0.0.1:1"];
    expect([...sorted].reverse().sort(compareAddresses)).to.deep.equal(sorted);
  });
});

describe("incarnations", () => {
  it("of a later boot exceed all earlier ones, and are safe integers", () => {
    expect(firstIncarnation(2)).to.be.greaterThan(firstIncarnation(1) + 1_000_000);
    expect(bootCounterOf(firstIncarnation(7) + 3)).to.equal(7);
    expect(Number.isSafeInteger(firstIncarnation(2 ** 32 - 1) + 2 ** 20 - 1)).to.equal(true);
  });
});

describe("the order of probes", () => {
  it("probes every member once before repeating any", async () => {
    await fc.assert(
      fc.property(fc.integer(), fc.integer({ min: 1, max: 9 }), (seed, count) => {
        const order = new ProbeOrder(seededRng(seed));
        const candidates = ids.slice(0, count);
        for (const _round of range(1, 3)) {
          const round = candidates.map(() => order.next(candidates));
          expect([...new Set(round)]).to.have.members(candidates);
        }
      }),
    );
  });

  it("adds new members to the current round, and drops removed ones", () => {
    const order = new ProbeOrder(seededRng(1));
    order.next(ids.slice(0, 4));
    const later = [...ids.slice(1, 4), ids[8]!];
    const round = range(1, 4).map(() => order.next(later));
    expect(round).to.include(ids[8]);
    expect(round).not.to.include(ids[0]);
  });

  it("returns nothing without candidates", () => {
    expect(new ProbeOrder(seededRng(1)).next([])).to.equal(undefined);
  });
});

describe("the prober", () => {
  const start = 10_000;

  function setUp() {
    const awareness = new Awareness(config.awarenessLimit);
    const prober = new Prober(config, awareness, seededRng(1), start);
    const pingAt = prober.wakeAt;
    const [ping] = prober.step(pingAt, [ids[0]!]);
    if (ping?.kind !== "ping") return expect.fail("it pings first");
    return { awareness, prober, pingAt, sequence: ping.sequence };
  }

  it("starts after a random delay, so that nodes do not probe in step", () => {
    expect(setUp().pingAt).to.be.within(start, start + config.probeIntervalMs);
  });

  it("completes a probe on a timely ack", () => {
    const { awareness, prober, pingAt, sequence } = setUp();
    awareness.apply(1);
    expect(prober.onResponse(sequence + 1)).to.equal(false);
    expect(prober.onResponse(sequence)).to.equal(true);
    expect(prober.onResponse(sequence), "counted once").to.equal(false);
    expect(awareness.score).to.equal(0);
    expect(prober.wakeAt).to.equal(pingAt + config.probeIntervalMs);
    expect(prober.step(prober.wakeAt, [ids[0]!]).map(({ kind }) => kind)).to.deep.equal(["ping"]);
  });

  it("requests indirect probes after the timeout, and gives up at the end of the interval", () => {
    const { awareness, prober, pingAt, sequence } = setUp();
    expect(prober.wakeAt).to.equal(pingAt + config.probeTimeoutMs);
    const indirect = prober.step(prober.wakeAt, [ids[0]!]);
    expect(indirect).to.deep.equal([{ kind: "probe-indirectly", target: ids[0], sequence }]);
    prober.onRelaysRequested(3);
    prober.nacked(sequence);
    expect(prober.wakeAt).to.equal(pingAt + config.probeIntervalMs);
    const kinds = prober.step(prober.wakeAt, [ids[0]!]).map(({ kind }) => kind);
    expect(kinds).to.deep.equal(["no-response", "ping"]);
    expect(awareness.score, "two relays did not respond").to.equal(2);
  });

  it("keeps its health score if all relays send a nack", () => {
    const { awareness, prober, sequence } = setUp();
    prober.step(prober.wakeAt, [ids[0]!]);
    prober.onRelaysRequested(1);
    prober.nacked(sequence);
    prober.step(prober.wakeAt, [ids[0]!]);
    expect(awareness.score).to.equal(0);
  });

  it("accepts an indirect ack", () => {
    const { prober, sequence } = setUp();
    prober.step(prober.wakeAt, [ids[0]!]);
    expect(prober.onResponse(sequence)).to.equal(true);
    expect(prober.step(prober.wakeAt, []).map(({ kind }) => kind)).to.deep.equal([]);
  });

  it("waits longer while it is unhealthy", () => {
    const awareness = new Awareness(config.awarenessLimit);
    awareness.apply(2);
    const prober = new Prober(config, awareness, seededRng(1), start);
    const pingAt = prober.wakeAt;
    prober.step(pingAt, [ids[0]!]);
    expect(prober.wakeAt).to.equal(pingAt + 3 * config.probeTimeoutMs);
  });
});

describe("relayed pings", () => {
  const relay = { origin: ids[0]!, originAddress: "a", originSequence: 5 };

  it("send one nack, and still forward a late ack", () => {
    const relays = new Relays();
    relays.add(9, relay, { nackAt: 400, dropAt: 2_000 });
    expect(relays.wakeAt).to.equal(400);
    expect(relays.dueNacks(399)).to.deep.equal([]);
    expect(relays.dueNacks(400)).to.have.length(1);
    expect(relays.dueNacks(401)).to.deep.equal([]);
    expect(relays.onResponse(9)).to.include(relay);
    expect(relays.onResponse(9)).to.equal(undefined);
  });

  it("expire", () => {
    const relays = new Relays();
    relays.add(9, relay, { nackAt: 400, dropAt: 2_000 });
    relays.dueNacks(2_000);
    expect(relays.onResponse(9)).to.equal(undefined);
    expect(relays.wakeAt).to.equal(Infinity);
  });
});

describe("redialling", () => {
  it("continues forever with a growing backoff, up to the limit", () => {
    const redialler = new Redialler<string>({ initialMs: 1_000, maxMs: 30_000, factor: 2 }, seededRng(3));
    redialler.add("x", 0);
    redialler.add("x", 99_999);
    let previous = 0;
    for (const tries of range(1, 40)) {
      const now = redialler.wakeAt;
      expect(now - previous).to.be.at.most(30_000);
      if (tries > 10) expect(now - previous).to.be.at.least(15_000);
      expect(redialler.due(now)).to.deep.equal(["x"]);
      expect(redialler.tries("x")).to.equal(tries);
      previous = now;
    }
    redialler.remove("x");
    expect(redialler.wakeAt).to.equal(Infinity);
  });
});

describe("cluster records", () => {
  const verify = (_key: string, bytes: Uint8Array) => (bytes[0] === 0 ? undefined : { version: bytes[0]! });
  const record = (version: number, variant = 0): Uint8Array => new Uint8Array([version, variant]);

  it("replace lower versions, and are rejected if invalid", () => {
    const store = new RecordStore(verify);
    expect(store.learn("k", record(0))).to.equal("rejected");
    expect(store.learn("k", record(2))).to.deep.equal({ version: 2, bytes: record(2) });
    expect(store.learn("k", record(2))).to.equal("known");
    expect(store.learn("k", record(1))).to.equal("known");
    expect(store.learn("k", record(3))).to.include({ version: 3 });
    expect(store.all.get("k")?.bytes).to.deep.equal(record(3));
  });

  it("converge on two nodes after one exchange", async () => {
    const received = fc.array(
      fc.tuple(
        fc.constantFrom("a", "b", "c"),
        fc.integer({ min: 1, max: 3 }),
        fc.integer({ min: 0, max: 2 }),
      ),
    );
    await fc.assert(
      fc.property(received, received, (toFirst, toSecond) => {
        const [first, second] = [new RecordStore(verify), new RecordStore(verify)];
        for (const [key, version, variant] of toFirst) first.learn(key, record(version, variant));
        for (const [key, version, variant] of toSecond) second.learn(key, record(version, variant));
        const { give, want } = first.compare(second.digests());
        const sent = give.map((key) => [key, first.all.get(key)!.bytes] as const);
        for (const key of want) first.learn(key, second.all.get(key)!.bytes);
        for (const [key, bytes] of sent) second.learn(key, bytes);
        expect(first.digests()).to.deep.equal(second.digests());
        expect(first.compare(second.digests())).to.deep.equal({ give: [], want: [] });
      }),
    );
  });
});

describe("comparing members", () => {
  const digest = (
    number: number,
    incarnation: number,
    status: MemberDigest["status"] = "alive",
  ): MemberDigest => ({
    nodeId: ids[number]!,
    incarnation,
    status,
  });
  const table: {
    name: string;
    own: MemberDigest;
    other: MemberDigest | undefined;
    outcome: "give" | "want" | "agree";
  }[] = [
    {
      name: "sends a member that the other node lacks",
      own: digest(0, 1),
      other: undefined,
      outcome: "give",
    },
    { name: "sends a newer incarnation", own: digest(0, 2), other: digest(0, 1, "left"), outcome: "give" },
    { name: "sends a more severe status", own: digest(0, 1, "failed"), other: digest(0, 1), outcome: "give" },
    {
      name: "requests a newer incarnation",
      own: digest(0, 1, "failed"),
      other: digest(0, 2),
      outcome: "want",
    },
    {
      name: "requests a leave",
      own: digest(0, 1, "failed"),
      other: digest(0, 1, "left"),
      outcome: "want",
    },
    { name: "exchanges nothing if both agree", own: digest(0, 1), other: digest(0, 1), outcome: "agree" },
  ];
  for (const { name, own, other, outcome } of table) {
    it(name, () => {
      const { give, want } = compareMembers([own], other ? [other] : []);
      expect(give).to.deep.equal(outcome === "give" ? [ids[0]] : []);
      expect(want).to.deep.equal(outcome === "want" ? [ids[0]] : []);
    });
  }

  it("computes a hash that does not depend on the order", () => {
    const members = [digest(0, 1), digest(1, 2, "failed"), digest(2, 3, "left")];
    expect(syncHash(members, [])).to.deep.equal(syncHash([...members].reverse(), []));
    expect(syncHash(members, [])).not.to.deep.equal(syncHash([digest(0, 2), ...members.slice(1)], []));
  });
});
