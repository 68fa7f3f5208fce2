import { expect } from "chai";
import type { DesiredFirewall, Packet } from "../src/index.ts";
import { arriving, decisionFor, DESIRED } from "./fixtures.ts";

describe("the port of a LoadBalancer Service", () => {
  const open: DesiredFirewall = {
    ...DESIRED,
    loadBalancerPorts: [{ protocol: "tcp", first: 8080, last: 8080 }],
  };
  const toPod = {
    hook: "forward",
    oifname: "cni0",
    destination: "10.112.1.5",
    askedAddress: "192.0.2.1",
    askedPort: 8080,
  } as const;
  const admits = (packet: Partial<Packet>): boolean =>
    decisionFor(open, arriving(packet)) !== decisionFor(DESIRED, arriving(packet));

  it("admits what kube-proxy forwards from a LAN address", () => {
    expect(admits(toPod)).to.equal(true);
  });

  it("admits nothing to a ClusterIP, to another port or to a host process", () => {
    expect(admits({ ...toPod, askedAddress: "10.87.0.9" })).to.equal(false);
    expect(admits({ ...toPod, askedPort: 8081 })).to.equal(false);
    expect(admits({ destinationPort: 8080 })).to.equal(false);
  });
});
