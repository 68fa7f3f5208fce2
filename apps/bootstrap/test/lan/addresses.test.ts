import { parseGateways } from "@cluster-os/mesh";
import { silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import {
  checkClaims,
  ownAddresses,
  withPreviousAddress,
  type HostLan,
  type LanMember,
} from "../../src/lan/addresses.ts";
import { FailureGrace } from "../../src/lan/failure-grace.ts";
import { planTranslation, type TranslationInput } from "../../src/lan/plan.ts";
import { LanTable } from "../../src/lan/table.ts";

const host: HostLan = {
  links: [
    { name: "wlan0", isWireless: true, cidrs: ["192.0.2.11/24"] },
    { name: "eth0", isWireless: false, cidrs: ["169.254.3.4/16", "fe80::1/64", "192.0.2.10/24"] },
  ],
  gateways: parseGateways(`Iface Destination Gateway Flags RefCnt Use Metric Mask MTU Window IRTT
wlan0 006433C6 020200C0 0003 0 0 0 00FFFFFF 0 0 0
wlan0 00000000 010200C0 0003 0 0 600 00000000 0 0 0
eth0 00000000 010200C0 0003 0 0 100 00000000 0 0 0
eth0 000200C0 00000000 0001 0 0 100 00FFFFFF 0 0 0`),
  nameServers: ["192.0.2.53"],
};
const ADDRESS = "192.0.2.20";

function member(index: number, addresses: string[], change: Partial<LanMember["member"]> = {}): LanMember {
  const description = { lan: { addresses, isTranslated: true } };
  return {
    index,
    member: { name: `n${index}`, status: "alive", address: "[fe80::2%eth0]:8686", description, ...change },
  };
}

describe("LAN addresses", () => {
  const problemWith = (other: LanMember) =>
    checkClaims(host, [member(2, [ADDRESS]), other]).map(({ problem }) => problem);

  it("start with the one of the preferred default route", () => {
    expect(ownAddresses(host)).to.deep.equal(["192.0.2.10", "192.0.2.11"]);
    expect(ownAddresses({ ...host, gateways: [] })).to.deep.equal(["192.0.2.11", "192.0.2.10"]);
  });

  for (const [address, problem] of Object.entries({
    "192.0.2.1": "router",
    "192.0.2.2": "router",
    "192.0.2.53": "name server",
    "192.0.2.11": "this node's address",
    "192.0.2.255": "subnets",
    "198.51.100.7": "subnets",
    "169.254.3.5": "subnets",
    "10.86.0.3": "subnets",
    "192.0.2.01": "not an IPv4",
    "192.0.2.30 }": "not an IPv4",
  })) {
    it(`exclude ${address}, which affects no other member`, () => {
      const [valid, invalid] = problemWith(member(3, [address]));
      expect(valid).to.equal(undefined);
      expect(invalid).to.contain(problem);
    });
  }

  it("exclude any address of another live member", () => {
    expect(problemWith(member(3, [ADDRESS])).join()).to.match(/n3 has the same.*n2 has the same/);
    expect(problemWith(member(3, ["192.0.2.30", ADDRESS]))[0]).to.contain("n3 has the same");
    expect(problemWith(member(3, [ADDRESS], { status: "failed" }))).to.deep.equal([undefined]);
  });

  it("are retained only until a restarted node reports again", () => {
    const addresses = (known?: LanMember) =>
      withPreviousAddress("n2", known?.member, ADDRESS)?.description?.lan?.addresses;
    expect(addresses()).to.deep.equal([ADDRESS]);
    expect(addresses(member(2, [], { description: { lan: { addresses: [] } } }))).to.deep.equal([ADDRESS]);
    expect(addresses(member(2, ["192.0.2.30"]))).to.deep.equal(["192.0.2.30"]);
    expect(addresses(member(2, [], { description: {} }))).to.equal(undefined);
  });

  it("exclude what may belong to a member of an older version", () => {
    const old = (address: string) =>
      problemWith(member(3, [], { description: {}, address: `${address}:8686` }));
    expect(old("192.0.2.30")).to.deep.equal([undefined]);
    expect(old(ADDRESS)[0]).to.contain("n3 has the same");
    expect(old("[fe80::3%eth0]")[0]).to.contain("upgrade that node");
  });
});

describe("a failed member's LAN address", () => {
  const alive = member(2, [ADDRESS]);
  const failed = member(2, [ADDRESS], { status: "failed" });
  let grace: FailureGrace;
  let table: Map<number, string>;

  beforeEach(() => {
    grace = new FailureGrace(30);
    table = new Map([[2, ADDRESS]]);
  });

  /** Runs a pass, and returns the indexes whose addresses are translated. */
  function pass(now: number, ...members: LanMember[]) {
    const others = grace.apply(members, (index) => table.get(index), now);
    const accepted = checkClaims(host, others).filter(({ problem }) => problem === undefined);
    table = new Map(accepted.map(({ index, address }) => [index, address]));
    return [...table.keys()];
  }

  it("stays translated through each restart of its bootstrap", () => {
    const starting = member(2, [], { description: { lan: { addresses: [] } } }).member;
    for (const now of [0, 100]) {
      expect(pass(now, failed)).to.deep.equal([2]);
      const restarted = withPreviousAddress("n2", starting, table.get(2)) ?? expect.fail();
      expect(pass(now + 5, { index: 2, member: restarted })).to.deep.equal([2]);
      expect(pass(now + 7, alive)).to.deep.equal([2]);
    }
  });

  it("is released when the grace period ends", () => {
    expect([pass(0, failed), pass(20, failed)]).to.deep.equal([[2], [2]]);
    expect(grace.remainingMs(20)).to.equal(10);
    expect([pass(30, failed), pass(31, failed)]).to.deep.equal([[], []]);
    expect(grace.remainingMs(31)).to.equal(undefined);
  });

  it("goes at once to a live member that has it", () => {
    expect([pass(0, failed), pass(1, failed, member(3, [ADDRESS]))]).to.deep.equal([[2], [3]]);
  });

  it("is released at once if the member has left", () => {
    expect(pass(0, member(2, [ADDRESS], { status: "left" }))).to.deep.equal([]);
  });
});

describe("the translation of LAN addresses", () => {
  const untranslated = { description: { lan: { addresses: ["192.0.2.40"], isTranslated: false } } };
  const input: TranslationInput = {
    config: {},
    addressPlan: { mesh: "10.86.0.0/16", services: "10.87.0.0/16", pods: "10.112.0.0/12" },
    selfIndex: 1,
    address: "192.0.2.10",
    indexes: [1, 2, 3, 4],
    claims: checkClaims(host, [member(2, [ADDRESS]), member(3, ["192.0.2.1"]), member(4, [], untranslated)]),
    sshPorts: [22],
    openPorts: [],
  };

  it("covers only members with a valid address and their own rules in place", () => {
    expect(planTranslation(input)?.peers).to.deep.equal([{ address: ADDRESS, alias: "10.112.2.0" }]);
  });

  it("is off where the firewall drops nothing", () => {
    for (const firewall of ["off", "observe"] as const)
      expect(planTranslation({ ...input, config: { firewall } })).to.equal(undefined);
  });

  it("runs nft only after a change or an event", async () => {
    const calls: string[] = [];
    const driver = {
      observe: async () => {
        calls.push("observe");
        return { chains: [] };
      },
      readMap: async () => new Map<string, string>(),
      replaceWithText: async () => void calls.push("replace"),
      remove: async () => void calls.push("remove"),
    };
    const table = new LanTable(driver, silentLogger);
    for (const desired of [planTranslation(input), undefined]) {
      await table.reconcile(desired);
      table.invalidate();
      for (let pass = 0; pass < 3; pass += 1) await table.reconcile(desired);
    }
    expect(calls).to.deep.equal(["observe", "replace", "observe", "replace", "remove"]);
  });
});
