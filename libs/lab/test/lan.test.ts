import { expect } from "chai";
import { DEFAULT_LAN, LAN, lanOf, routerCommands } from "../src/lan.ts";
import { labNames } from "../src/names.ts";

describe("the lab's LAN", () => {
  it("places the router, the laptop and the leases in the subnet", () => {
    expect(lanOf("10.86.5.0/24")).to.include({
      router: "10.86.5.1",
      laptop: "10.86.5.2",
      firstLease: "10.86.5.100",
    });
  });

  for (const subnet of [
    "8.8.8.0/24",
    "172.32.0.0/24",
    "10.0.0.0/16",
    "10.0.0.1/24",
    "10.300.0.0/24",
    "",
    "10.0.0.0/24\n",
  ]) {
    it(`rejects ${JSON.stringify(subnet)}`, () => {
      expect(() => lanOf(subnet)).to.throw(/is not a private IPv4 network with 24 bits/);
    });
  }

  const site = { ...DEFAULT_LAN, ...LAN, names: labNames("lab"), directory: "/lab" };

  it("advertises its DNS address in leases", () => {
    const { dhcp, dns } = routerCommands(site, LAN.secondNameServer);
    expect(dhcp).to.include("--dhcp-option=option:dns-server,192.168.77.53");
    expect(dns).to.include.members(["--listen-address=192.168.77.53", "--no-resolv"]);
  });

  it("can offer leases without a name server", () => {
    const commands = routerCommands(site, undefined);
    expect(commands).to.have.keys("dhcp", "web");
    expect(commands["dhcp"]).to.include("--dhcp-option=option:dns-server");
  });
});
