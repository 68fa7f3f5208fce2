import { encodeCbor, openRecord } from "@cluster-os/identity";
import { expect } from "chai";
import { JoinKey } from "../src/admission/join-key.ts";
import { DEFAULT_FORMATION_CONFIG, scaledFormationConfig } from "../src/config.ts";
import { Beacon } from "../src/discovery/beacon.ts";
import { unframe } from "../src/records/frame.ts";
import { Lan } from "./support/protocols.ts";
import { JOIN_KEY, World, type TestNodeOptions } from "./support/world.ts";

const { leaseWaitMs } = DEFAULT_FORMATION_CONFIG;
const PLAN = { mesh: "172.20.0.0/20", pods: "10.16.0.0/12", services: "172.21.0.0/24" };
const OTHER = { ...PLAN, mesh: "172.19.0.0/20" };

/** Bootstraps a cluster in virtual time. */
function found(initialMembers: readonly TestNodeOptions[]) {
  const world = new World();
  const nodes = initialMembers.map((options) => world.add({ expect: initialMembers.length, ...options }));
  world.runUntil(() => nodes.every(({ clusterId }) => clusterId !== undefined));
  const plan = nodes[0]!.formation.ledger!.genesis.payload.addressPlan;
  return { world, nodes, plan };
}

describe("the address plan of a new cluster", () => {
  it("avoids a LAN whose lease reaches one initial member late", () => {
    const lan = new Lan(3);
    const nodes = [1, 2, 3].map(() => lan.add({ lanSubnets: [] }));
    lan.run(8_000);
    expect(nodes.map(({ protocol }) => protocol.genesis)).to.deep.equal([undefined, undefined, undefined]);
    lan.feed(nodes[1]!, {
      kind: "lan-subnets",
      lanSubnets: ["10.86.0.0/16"],
      routedSubnets: ["10.214.0.53/32"],
    });
    lan.runUntil(() => nodes.every(({ protocol }) => protocol.genesis), 3_500);
    expect(nodes[0]!.protocol.genesis?.payload.addressPlan.mesh).to.equal("172.30.0.0/16");
  });

  for (const count of [1, 3]) {
    it(`is chosen after a bounded wait by ${count} initial members with only link-local addresses`, () => {
      const { world, plan } = found(
        Array.from({ length: count }, () => ({ lanSubnets: ["169.254.0.0/16"] })),
      );
      expect(world.now).to.be.within(leaseWaitMs, leaseWaitMs + 1_000);
      expect(plan.mesh).to.equal("10.86.0.0/16");
    });
  }

  it("waits for a lease from the moment that the link is up", () => {
    const world = new World();
    world.isLinked = () => false;
    const nodes = [1, 2, 3].map(() => world.add({ expect: 3, lanSubnets: [] }));
    world.run(2 * leaseWaitMs);
    world.isLinked = () => true;
    world.run(leaseWaitMs - 1_000);
    expect(nodes[0]!.clusterId).to.equal(undefined);
    world.runUntil(() => nodes[0]!.clusterId !== undefined, 3_000);
  });

  it("waits longer on slow hardware", () => {
    expect(scaledFormationConfig(3).leaseWaitMs).to.equal(3 * leaseWaitMs);
  });

  for (const at of [0, 1, 2]) {
    const only = (options: TestNodeOptions) =>
      [0, 1, 2].map((one) => ({ lanSubnets: [], ...(one === at && options) }));

    it(`does not wait if initial member ${at} has a lease, and avoids its routes`, () => {
      const { world, plan } = found(only({ lanSubnets: ["192.168.1.0/24"], routedSubnets: ["10.0.0.0/8"] }));
      expect(world.now).to.be.below(4_000);
      expect(plan.mesh).to.equal("172.30.0.0/16");
    });

    it(`is the one that initial member ${at} has in its config file, without waiting`, () => {
      const { world, plan } = found(only({ addressPlan: PLAN }));
      expect(world.now).to.be.below(4_000);
      expect(plan).to.deep.equal(PLAN);
    });

    it(`is the most common one if initial member ${at} has another, and the conflict is reported`, () => {
      const { world, nodes, plan } = found(
        [0, 1, 2].map((one) => ({ addressPlan: one === at ? OTHER : PLAN })),
      );
      expect(plan).to.deep.equal(PLAN);
      for (const { formation } of nodes)
        expect(formation.diagnostics(world.now).map(({ kind }) => kind)).to.include("address-plan-conflict");
    });
  }

  it("is sent in beacon fields that older versions can ignore", () => {
    const node = new World().add({ addressPlan: PLAN, routedSubnets: ["10.0.0.0/8"] });
    const record = unframe(node.of("multicast")[0]!.bytes)!;
    const older = Beacon.omit({ addressPlan: true, routedSubnets: true });
    const { payload, signer } = openRecord({ name: "beacon", version: 1, payload: older }, record);
    const { mac, ...covered } = payload;
    expect(new JoinKey(JOIN_KEY).isHeldBy(signer, mac, () => encodeCbor(covered))).to.equal(true);
  });
});
