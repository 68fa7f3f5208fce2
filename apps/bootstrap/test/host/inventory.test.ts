import { syncBuiltinESMExports } from "node:module";
import os from "node:os";
import { mock } from "node:test";
import { expect } from "chai";
import { readSubnets, readUnderlayLinks, underlayAddresses } from "../../src/host/inventory.ts";
import { ownAddresses } from "../../src/lan/addresses.ts";

const VLAN = "vlan20-abcdef";
const ADDRESS = "192.0.2.11";

describe("a node on a VLAN, whose NIC has no address", () => {
  before(() => {
    const v4 = (address: string) => [{ address, cidr: `${address}/24`, family: "IPv4", internal: false }];
    mock.method(os, "networkInterfaces", () => ({ eth0: [], [VLAN]: v4(ADDRESS), cos0: v4("10.86.0.1") }));
    syncBuiltinESMExports();
  });
  after(() => {
    mock.restoreAll();
    syncBuiltinESMExports();
  });

  it("reports the VLAN's address, which the hub and kubeconfigs use", () => {
    expect(underlayAddresses()).to.deep.equal([ADDRESS]);
  });

  it("has the VLAN as its only wired link and LAN", () => {
    const links = readUnderlayLinks();
    expect(links).to.deep.equal([{ name: VLAN, isWireless: false, cidrs: [`${ADDRESS}/24`] }]);
    expect(ownAddresses({ links, gateways: [], nameServers: [] })).to.deep.equal([ADDRESS]);
    expect(readSubnets().lanSubnets).to.deep.equal(["192.0.2.0/24"]);
  });
});
