import { overlaps } from "@cluster-os/std/ip";
import { expect } from "chai";
import * as fc from "fast-check";
import { parseNetwork } from "../src/cidr.ts";
import {
  AddressPlan,
  chooseAddressPlan,
  dnsAddress,
  MAX_INDEX,
  meshAddress,
  NoAddressPlanError,
  podNetwork,
} from "../src/index.ts";

const plan = chooseAddressPlan([]);
const index = fc.integer({ min: 1, max: MAX_INDEX });
const isInside = (inner: string, outer: string): boolean => {
  const [small, large] = [parseNetwork(inner), parseNetwork(outer)];
  return small.first >= large.first && small.last <= large.last;
};

describe("address plan", () => {
  it("is the documented default if nothing overlaps it", () => {
    expect(plan).to.deep.equal({ mesh: "10.86.0.0/16", pods: "10.112.0.0/12", services: "10.87.0.0/16" });
    expect(meshAddress(plan, 1)).to.equal("10.86.0.1");
    expect(podNetwork(plan, 1)).to.equal("10.112.1.0/24");
    expect(podNetwork(plan, 4000)).to.equal("10.127.160.0/24");
    expect(dnsAddress(plan)).to.equal("10.87.0.10");
  });

  const lans = [
    { name: "a home LAN", lan: ["192.168.1.7/24"], mesh: "10.86.0.0/16" },
    { name: "a LAN inside the mesh", lan: ["10.86.4.1/24"], mesh: "10.214.0.0/16" },
    { name: "a LAN inside the pods", lan: ["10.120.0.1/16"], mesh: "10.214.0.0/16" },
    { name: "all of 10/8", lan: ["10.1.2.3/8"], mesh: "172.30.0.0/16" },
    { name: "all of 10/8 and 172.16/12", lan: ["10.1.2.3/8", "172.20.0.1/12"], mesh: "100.86.0.0/16" },
    { name: "an IPv6 network, which is ignored", lan: ["fd00::/64"], mesh: "10.86.0.0/16" },
  ];
  for (const { name, lan, mesh } of lans) {
    it(`does not overlap ${name}`, () => {
      expect(chooseAddressPlan(lan).mesh).to.equal(mesh);
    });
  }

  it("has no overlapping networks", () => {
    for (const { lan } of lans) {
      const { mesh, pods, services } = chooseAddressPlan(lan);
      expect(overlaps(mesh, pods) || overlaps(mesh, services) || overlaps(pods, services)).to.equal(false);
    }
  });

  it("throws with a remedy if every plan overlaps", () => {
    expect(() => chooseAddressPlan(["10.0.0.0/8", "172.16.0.0/12", "100.64.0.0/10"])).to.throw(
      NoAddressPlanError,
      "10.0.0.0/8",
    );
  });

  it("gives different indexes different addresses and pod networks, inside the plan", async () => {
    await fc.assert(
      fc.property(index, index, (one, other) => {
        expect(isInside(`${meshAddress(plan, one)}/32`, plan.mesh)).to.equal(true);
        expect(isInside(podNetwork(plan, one), plan.pods)).to.equal(true);
        expect(meshAddress(plan, one) === meshAddress(plan, other)).to.equal(one === other);
        expect(overlaps(podNetwork(plan, one), podNetwork(plan, other))).to.equal(one === other);
      }),
    );
  });

  it("rejects an invalid plan", () => {
    const invalid: [string, Partial<AddressPlan>][] = [
      ["an address without a prefix length", { mesh: "10.86.0.0" }],
      ["an address instead of a network", { mesh: "10.86.0.1/16" }],
      ["a mesh network that is too small", { mesh: "10.86.0.0/24" }],
      ["a pod network that is too small", { pods: "10.112.0.0/16" }],
      ["a service network that is too small", { services: "10.87.0.0/28" }],
      ["services inside the pods", { services: "10.113.0.0/16" }],
      ["leading zeros, which some parsers read as octal", { services: "010.87.0.0/16" }],
    ];
    for (const [name, change] of invalid) {
      expect(AddressPlan.safeParse({ ...plan, ...change }).success, name).to.equal(false);
    }
    expect(AddressPlan.parse(plan)).to.deep.equal(plan);
  });

  it("chooses only valid plans", () => {
    for (const { lan } of lans) expect(AddressPlan.safeParse(chooseAddressPlan(lan)).success).to.equal(true);
  });

  it("chooses a plan that overlaps no local network, or throws", async () => {
    const octet = fc.nat(255);
    const lan = fc.tuple(
      fc.constantFrom(10, 100, 172, 192),
      octet,
      octet,
      octet,
      fc.integer({ min: 8, max: 32 }),
    );
    await fc.assert(
      fc.property(
        fc.array(
          lan.map(([a, b, c, d, bits]) => `${a}.${b}.${c}.${d}/${bits}`),
          { maxLength: 6 },
        ),
        (taken) => {
          try {
            const chosen = Object.values(chooseAddressPlan(taken));
            for (const one of taken) expect(chosen.some((network) => overlaps(network, one))).to.equal(false);
          } catch (error) {
            expect(error).to.be.instanceOf(NoAddressPlanError);
          }
        },
      ),
    );
  });

  it("rejects an index out of range", () => {
    for (const invalid of [0, -1, 1.5, MAX_INDEX + 1])
      expect(() => meshAddress(plan, invalid)).to.throw("index");
  });
});
