import { expect } from "chai";
import { chooseAddressPlan, decisiveSubnets, hostNetworks, planOverlaps } from "../src/index.ts";

const ROUTES = `Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT
eth0\t00000000\t0101A8C0\t0003\t0\t0\t100\t00000000\t0\t0\t0
tun0\t00000000\t00000000\t0001\t0\t0\t0\t00000080\t0\t0\t0
eth0\t0001A8C0\t00000000\t0001\t0\t0\t100\t00FFFFFF\t0\t0\t0
eth0\t0000FEA9\t00000000\t0001\t0\t0\t100\t0000FFFF\t0\t0\t0
tun0\t0000000A\t00000000\t0001\t0\t0\t0\t000000FF\t0\t0\t0
eth0\t0905700A\t0101A8C0\t0007\t0\t0\t0\tFFFFFFFF\t0\t0\t0
cos0\t0000560A\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0
cni0\t0001700A\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0
`;

describe("a host's networks", () => {
  it("are its addresses, routes and name servers, without default routes and the cluster's own", () => {
    const networks = hostNetworks({
      addresses: [
        { device: "lo", cidr: "127.0.0.1/8" },
        { device: "eth0", cidr: "192.168.1.7/24" },
        { device: "eth0", cidr: "169.254.3.3/16" },
        { device: "cos0", cidr: "10.86.0.1/32" },
      ],
      routeTable: ROUTES,
      resolvConf:
        "nameserver 127.0.0.53\n#nameserver 10.0.0.1\nnameserver 10.86.0.53\nnameserver 2001:db8::1\nnameserver 10.86.0.53",
    });
    expect(networks).to.deep.equal([
      { kind: "network", cidr: "192.168.1.0/24", device: "eth0" },
      { kind: "route", cidr: "10.0.0.0/8", device: "tun0" },
      { kind: "route", cidr: "10.112.5.9/32", device: "eth0" },
      { kind: "name-server", cidr: "10.86.0.53/32" },
    ]);
  });

  it("do not overlap a plan by using the cluster's DNS service", () => {
    const server = (cidr: string) => ({ kind: "name-server", cidr }) as const;
    expect(
      planOverlaps(chooseAddressPlan([]), [server("10.87.0.10/32"), server("10.87.0.11/32")]),
    ).to.deep.equal([{ name: "services", network: server("10.87.0.11/32") }]);
  });
});

describe("the address plan with routed subnets", () => {
  const everything = ["10.0.0.0/8", "172.16.0.0/12", "100.64.0.0/10"];
  const many = Array.from({ length: 200 }, (_, at) => `10.86.${at}.0/24`);
  for (const [name, routed, mesh] of [
    ["avoids a name server", ["10.86.0.53/32"], "10.214.0.0/16"],
    ["avoids a VPN's 10.0.0.0/8", ["10.0.0.0/8"], "172.30.0.0/16"],
    ["is still chosen if every private range is routed", everything, "10.86.0.0/16"],
    ["then still avoids a name server", [...everything, "10.86.0.53/32"], "10.214.0.0/16"],
    ["avoids the last of many routes", [...many, "10.224.0.0/24"], "172.30.0.0/16"],
  ] as const) {
    it(name, () => {
      expect(chooseAddressPlan([], routed).mesh).to.equal(mesh);
      expect(decisiveSubnets(routed).length).to.be.at.most(4);
      expect(chooseAddressPlan([], decisiveSubnets(routed)).mesh).to.equal(mesh);
    });
  }
});
