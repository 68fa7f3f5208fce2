import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { isUnderlayInterface, readInsideInterfaces } from "../src/drivers/index.ts";
import { linkScopeOf, type BridgeFacts, type LinkScope } from "../src/index.ts";

const guest = (name: string) => ({ name, isTap: false });
const bridge = (...ports: BridgeFacts["ports"]): BridgeFacts => ({ hasDefaultRoute: false, ports });

const CASES: readonly {
  readonly what: string;
  readonly names: readonly string[];
  readonly bridge?: BridgeFacts;
  readonly scope: LinkScope;
}[] = [
  {
    what: "a NIC, a WiFi interface or a bond",
    names: ["eth0", "enp3s0", "enx001122334455", "wlan0", "bond0", "ib0", "site0", "green0"],
    scope: "network",
  },
  { what: "a VLAN", names: ["vlan20-abcdef", "eth0.20"], scope: "network" },
  {
    what: "a tunnel, or an interface of the cluster or of Kubernetes",
    names: ["tun3", "tunl0", "tap0", "wg0", "vxlan7", "gre0", "sit0", "ip6tnl0"].concat([
      "lo",
      "cos0",
      "dummy0",
      "kube-ipvs0",
      "flannel.1",
      "cilium_host",
    ]),
    scope: "apart",
  },
  {
    what: "the host end of a link to a guest",
    names: ["veth12", "ve-build", "cali0123", "vnet1"],
    scope: "inside",
  },
  {
    what: "a bridge with a NIC",
    names: ["br0", "br-lan", "docker0", "virbr1"],
    bridge: bridge(guest("veth1"), guest("enp3s0")),
    scope: "network",
  },
  { what: "a bridge over a VLAN", names: ["br-lan"], bridge: bridge(guest("eth0.7")), scope: "network" },
  { what: "a bridge over a tunnel", names: ["br-site"], bridge: bridge(guest("gretap1")), scope: "network" },
  {
    what: "a bridge with the default route",
    names: ["br-lan", "lxdbr0"],
    bridge: { ...bridge(guest("veth1")), hasDefaultRoute: true },
    scope: "network",
  },
  {
    what: "a bridge in a container, whose NIC is a veth",
    names: ["br-lan"],
    bridge: bridge(guest("eth0")),
    scope: "network",
  },
  {
    what: "a bridge with only containers and VMs",
    names: ["br0", "br-0123456789ab", "lxdbr0", "guests", "cni0"],
    bridge: bridge(guest("veth0a1b2c"), guest("vnet3"), { name: "myguest7", isTap: true }),
    scope: "inside",
  },
  {
    what: "an empty bridge with the name of a container or VM runtime",
    names: ["docker0", "br-0123456789ab", "virbr0", "lxdbr0", "incusbr0", "lxcbr0", "podman1", "cni0"],
    bridge: bridge(),
    scope: "inside",
  },
  { what: "a bridge without a port", names: ["br0", "br-lan", "br-ex"], bridge: bridge(), scope: "network" },
];

describe("classifying an interface", () => {
  for (const { what, names, bridge: facts, scope } of CASES) {
    for (const name of names) {
      it(`${what} (${name}): ${scope}`, () => expect(linkScopeOf(name, facts)).to.equal(scope));
    }
  }
});

describe("interfaces in /sys and /proc", () => {
  let root = "";
  const put = async (path: string, text: string = ""): Promise<void> => {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), text);
  };
  const link = (name: string, ...files: readonly string[]) =>
    Promise.all(["mtu", ...files].map((file) => put(`sys/class/net/${name}/${file}`)));

  before(async () => {
    root = await mkdtemp(join(tmpdir(), "cluster-os-links-"));
    await link("eth0", "brport/state");
    await link("br-lan", "bridge/stp_state", "brif/eth0");
    await link("veth1", "brport/state");
    await link("myguest7", "brport/state", "tun_flags");
    await link("br-guests", "bridge/stp_state", "brif/veth1", "brif/myguest7");
    await link("veth2", "brport/state");
    await link("br-four", "bridge/stp_state", "brif/veth2");
    await link("br-six", "bridge/stp_state", "brif/veth3");
    await link("ve-build");
    await link("eth1", "upper_vlan20-abcdef");
    await link("vlan20-abcdef", "lower_eth1");
    await put(
      "proc/net/route",
      [
        "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT",
        "br-four\t00000000\t010200C0\t0003\t0\t0\t0\t00000000\t0\t0\t0",
        "br-guests\t000200C0\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0",
      ].join("\n"),
    );
    const [unspecified, gateway] = ["0".repeat(32), `fe80${"0".repeat(27)}1`];
    const rest = "00000400 00000002 00000000 00000003";
    await put(
      "proc/net/ipv6_route",
      [
        `fe80${"0".repeat(28)} 40 ${unspecified} 00 ${unspecified} ${rest} br-guests`,
        `${unspecified} 00 ${unspecified} 00 ${gateway} ${rest}   br-six`,
      ].join("\n"),
    );
  });
  after(() => rm(root, { recursive: true }));

  it("classifies a bridge by its ports and routes, and omits bridge ports from the inside interfaces", () => {
    for (const name of ["br-lan", "br-four", "br-six", "eth0", "vlan20-abcdef"])
      expect(isUnderlayInterface(name, root), name).to.equal(true);
    expect(isUnderlayInterface("br-guests", root)).to.equal(false);
    expect(readInsideInterfaces(root)).to.deep.equal(["br-guests", "ve-build"]);
  });

  it("classifies an interface that has disappeared by its name", () => {
    expect(isUnderlayInterface("eth9", root)).to.equal(true);
    expect(isUnderlayInterface("wg9", root)).to.equal(false);
    expect(readInsideInterfaces(join(root, "nowhere"))).to.deep.equal([]);
  });
});
