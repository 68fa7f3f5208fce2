import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { renderNetworkFiles } from "../src/setup/networkd.ts";
import type { NetworkSettings } from "../src/setup/trial.ts";

const DEFAULTS = join(
  import.meta.dirname,
  "../../../infra/deb/cluster-os-image/root/usr/lib/systemd/network",
);
const [MAC, SECOND_MAC] = ["aa:bb:cc:dd:ee:ff", "aa:bb:cc:00:00:02"];
const ROUTE = { to: "10.20.0.0/16", gateway: "10.0.0.254" };

const settingLines = (text: string): string[] => text.split("\n").filter((line) => /^[^#]/.test(line));

/** The lines of each file by its name without the prefix, in the order in which networkd tries them. */
function render(settings: NetworkSettings): Record<string, string[]> {
  const files = [...renderNetworkFiles(settings, [MAC, SECOND_MAC])].sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(
    files.map(([name, text]) => [name.replace("60-cluster-os-", ""), settingLines(text)]),
  );
}

describe("setup: static addresses", () => {
  it("match a named NIC first, whether it is wired or wireless", () => {
    const files = render({
      staticAddresses: [
        { address: "10.0.0.9/24" },
        { mac: MAC, address: "10.0.0.2/24", gateway: "10.0.0.1", nameServers: ["10.0.0.53"] },
      ],
    });
    const [wifi, wired, other] = Object.values(files);
    expect(wired).to.include.members([
      "Type=ether",
      `MACAddress=${MAC}`,
      "DHCP=no",
      "LinkLocalAddressing=ipv6",
      "Address=10.0.0.2/24",
      "Gateway=10.0.0.1",
      "DNS=10.0.0.53",
      "Metric=100",
    ]);
    expect(wifi).to.include.members(["Type=wlan", `MACAddress=${MAC}`, "Metric=600"]);
    expect(other?.join())
      .to.include("Address=10.0.0.9/24")
      .and.include("Kind=!*")
      .and.not.include("MACAddress");
  });
});

describe("setup: static routes", () => {
  it("need no file if there are none", () => expect(render({})).to.deep.equal({}));

  for (const [kind, metric] of [
    ["wired", 100],
    ["wifi", 600],
  ] as const) {
    it(`are added to the package's DHCP settings of ${kind} NICs`, () => {
      expect(render({ staticRoutes: [ROUTE] })[`other-${kind}.network`]).to.deep.equal([
        ...settingLines(readFileSync(join(DEFAULTS, `70-cluster-os-${kind}.network`), "utf8")).slice(0, -2),
        ...["UseDomains=yes", `RouteMetric=${metric}`],
        ...[
          "[Route]",
          "Destination=10.20.0.0/16",
          "Gateway=10.0.0.254",
          "GatewayOnLink=no",
          `Metric=${metric}`,
        ],
      ]);
    });
  }

  it("go only to the static addresses in the gateway's subnet", () => {
    const staticAddresses = [{ mac: MAC, address: "10.0.0.2/24" }, { address: "10.0.1.2/24" }];
    const files = render({ staticAddresses, staticRoutes: [ROUTE] });
    expect(files["mac-aabbccddeeff-wired.network"]).to.include("Destination=10.20.0.0/16");
    expect(files["other-wired.network"]).to.include("DHCP=no").and.not.include("[Route]");
  });
});

describe("setup: a VLAN", () => {
  const files = render({
    vlan: 4094,
    staticAddresses: [{ mac: MAC, address: "10.0.0.2/24" }],
    staticRoutes: [ROUTE],
  });

  it("has an interface on each wired NIC, with the NIC's static address or DHCP", () => {
    expect(files["vlan4094-ddeeff.netdev"]).to.deep.equal([
      "[NetDev]",
      "Name=vlan4094-ddeeff",
      "Kind=vlan",
      "[VLAN]",
      "Id=4094",
    ]);
    expect(files["mac-aabbccddeeff-wired.network"]).to.include.members([
      `MACAddress=${MAC}`,
      "VLAN=vlan4094-ddeeff",
    ]);
    expect(files["vlan4094-ddeeff.network"]).to.include.members([
      "Name=vlan4094-ddeeff",
      "Address=10.0.0.2/24",
      "Destination=10.20.0.0/16",
    ]);
    expect(files["vlan4094-000002.network"]).to.include.members(["DHCP=yes", "Destination=10.20.0.0/16"]);
  });

  it("leaves no address on any wired NIC, and matches an unknown one last", () => {
    const wired = Object.entries(files).filter(([, lines]) => lines.includes("Type=ether"));
    expect(wired.map(([name]) => name)).to.deep.equal([
      "mac-aabbcc000002-wired.network",
      "mac-aabbccddeeff-wired.network",
      "unknown-nic.network",
    ]);
    for (const [, lines] of wired)
      expect(lines)
        .to.include.members(["DHCP=no", "LinkLocalAddressing=no", "IPv6AcceptRA=no"])
        .and.not.include("[Address]");
  });

  it("does not change WiFi", () => {
    const untagged = render({
      staticAddresses: [{ mac: MAC, address: "10.0.0.2/24" }],
      staticRoutes: [ROUTE],
    });
    for (const name of ["mac-aabbccddeeff-wifi.network", "other-wifi.network"])
      expect(files[name]).to.include("Type=wlan").and.deep.equal(untagged[name]);
  });
});
