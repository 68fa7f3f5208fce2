import { DoctorReport, type NodeStatus } from "@cluster-os/api";
import { planFirewall, renderReplacement, TABLE } from "@cluster-os/firewall";
import { expect } from "chai";
import { execa } from "execa";
import { probe } from "../src/doctor/firewall/probe.ts";
import { openPair, type NamespaceNode } from "./node-pair.ts";
import { FakeLab, NAMES, revoked, type } from "./support.ts";

const [A, B] = NAMES;

/** The firewall findings of `doctor` for the first node: run on that node, or with more nodes from the lab host. */
async function findings(first: NamespaceNode, ...others: readonly NamespaceNode[]) {
  const site = others.length === 0 ? { localHost: first } : { lab: new FakeLab(first, ...others) };
  const [report] = DoctorReport.parse(JSON.parse((await type("doctor -o json", site)).stdout));
  return report!.findings.filter(({ kind }) => kind === "foreign-firewall");
}

function nft(node: NamespaceNode, hook: string, rules: string) {
  return node.shell(
    "nft -f -",
    `table inet site { chain guard { type filter hook ${hook} priority 0; ${rules}; }; }`,
  );
}

function commandOf(remedy = ""): string {
  return /run `([^`]+)`/.exec(remedy)![1]!;
}

/** The chains of an enabled ufw that matter here: deny incoming and routed, allow SSH. */
const UFW = `*filter
:INPUT DROP [0:0]
:FORWARD DROP [0:0]
:ufw-before-input - [0:0]
:ufw-not-local - [0:0]
:ufw-user-input - [0:0]
-A INPUT -j ufw-before-input
-A INPUT -m limit --limit 3/min -j LOG --log-prefix "[UFW BLOCK] "
-A ufw-before-input -i lo -j ACCEPT
-A ufw-before-input -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A ufw-before-input -m conntrack --ctstate INVALID -j DROP
-A ufw-before-input -p icmp -m icmp --icmp-type 8 -j ACCEPT
-A ufw-before-input -j ufw-not-local
-A ufw-before-input -j ufw-user-input
-A ufw-not-local -m addrtype --dst-type LOCAL -j RETURN
-A ufw-not-local -j DROP
-A ufw-user-input -p tcp -m multiport --dports 22,80:81 -m comment --comment "not -j DROP" -j ACCEPT
COMMIT
`;

const DOCKER = `*filter
:FORWARD DROP [0:0]
:DOCKER-USER - [0:0]
:KUBE-FORWARD - [0:0]
-A FORWARD -j KUBE-FORWARD
-A FORWARD -j DOCKER-USER
-A FORWARD -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A FORWARD -i docker0 ! -o docker0 -j ACCEPT
-A DOCKER-USER -j RETURN
-A KUBE-FORWARD -m mark --mark 0x4000/0x4000 -j ACCEPT
COMMIT
`;

describe("doctor and foreign firewalls, in network namespaces", function () {
  this.timeout(120_000);

  before(async function () {
    const hasTools = !(await execa("sh", ["-c", "nft -v && iptables-nft -V"], { reject: false })).failed;
    if (process.geteuid?.() !== 0 || !hasTools) this.skip();
  });

  it("distinguishes a closed port, an ICMP reject and a drop, over IPv4 and IPv6", async () => {
    await using pair = await openPair();
    await nft(
      pair.b,
      "input",
      "tcp dport 2 reject; tcp dport 3 drop; tcp dport 4 reject with icmpx admin-prohibited",
    );
    const listen = 'require("net").createServer().listen(5, () => console.log("ready"))';
    const server = execa("ip", ["netns", "exec", pair.b.namespace, process.execPath, "-e", listen], {
      reject: false,
    });
    try {
      await new Promise((resolve) => server.stdout.once("data", resolve));
      for (const host of ["192.0.2.2", "fe80::2%eth0"]) {
        const targets = [1, 2, 3, 4, 5].map((port) => ({ host, port }));
        expect(await probe(pair.a, targets, { timeoutMs: 2500 }), host).to.deep.equal([
          "refused",
          "rejected",
          "timeout",
          "unreachable",
          "open",
        ]);
      }
    } finally {
      server.kill();
      await server;
    }
  });

  for (const family of ["ipv4", "link-local"] as const) {
    it(`finds nothing behind the firewall of Cluster-OS, with one probe per node (${family})`, async () => {
      await using pair = await openPair(family);
      const own = planFirewall({
        mode: "on",
        gossipPort: 8686,
        wireguardPort: 51_820,
        sshPorts: [22],
        openPorts: [],
        clusterInterfaces: ["cos0", "cni0"],
        innerInterfaces: [],
        clusterNetworks: ["10.86.0.0/16"],
      });
      for (const node of [pair.a, pair.b])
        await node.shell("cat | nft --json -f -", renderReplacement(TABLE, own));
      await nft(pair.b, "input", "tcp dport 23 drop");
      expect(await findings(pair.a, pair.b)).to.deep.equal([]);
      expect(pair.a.ran).to.include("nft");
      expect(pair.a.ran.filter((program) => ["perl", "ping", "nsenter"].includes(program))).to.deep.equal([
        "perl",
      ]);
    });
  }

  it("uses the configured gossip port", async () => {
    await using pair = await openPair();
    pair.a.firewall = {
      ...pair.a.firewall,
      rules: [{ chain: "input", rule: "udp dport 9000 accept  # gossip: messages" }],
    };
    await nft(pair.b, "input", "tcp dport { 8686, 9000 } reject");
    expect((await findings(pair.a)).map(({ what }) => what)).to.deep.equal([
      `${A} cannot connect to ${B}, which is up: gossip (TCP 9000)`,
    ]);
  });

  it("does not blame a firewall for a node that is off", async () => {
    await using pair = await openPair();
    await pair.b.shell("ip address flush dev eth0; ip address flush dev cos0");
    expect(await findings(pair.a)).to.deep.equal([]);
  });

  it("does not connect from a revoked node", async () => {
    await using pair = await openPair();
    pair.a.response = revoked(pair.a.response as NodeStatus);
    expect(await findings(pair.a)).to.deep.equal([]);
    expect(pair.a.ran).not.to.include("perl");
  });

  it("on one node, points to the other, where it names the chain and a command that fixes it", async () => {
    await using pair = await openPair();
    await nft(
      pair.b,
      "input",
      "ct state vmap { established : accept, invalid : drop }; tcp dport 10250 drop",
    );
    const [here, ...more] = await findings(pair.a);
    expect(more).to.deep.equal([]);
    expect(here).to.include({
      severity: "error",
      what: `${A} cannot connect to ${B}, which is up: kubelet (TCP 10250)`,
    });
    expect(here?.remedy).to.include(`run \`cluster-os doctor\` as root on ${B}`);
    const [there] = await findings(pair.b);
    expect(there?.what).to.equal(
      `the table "inet site" (chain guard) on ${B} drops kubelet (TCP 10250) on cos0 from ${A}`,
    );
    await pair.b.shell(commandOf(there?.remedy));
    expect([await findings(pair.a), await findings(pair.b)]).to.deep.equal([[], []]);
  });

  it("from the lab host, names a rule that only a real connection can expose", async () => {
    await using pair = await openPair();
    await nft(pair.b, "input", "meta mark 0 tcp dport 20000-30000 reject");
    expect(await findings(pair.b)).to.deep.equal([]);
    const [found] = await findings(pair.a, pair.b);
    expect(found?.what)
      .to.include("MPI (any TCP port")
      .and.include(`(chain guard) on ${B} probably drops it`);
    await pair.b.shell(commandOf(found?.remedy));
    expect(await findings(pair.a, pair.b)).to.deep.equal([]);
  });

  it("names its own output chain", async () => {
    await using pair = await openPair("ipv4");
    await nft(pair.a, "output", "tcp dport 8686 reject");
    const [found] = await findings(pair.a);
    expect(found?.what).to.include("gossip (TCP 8686)").and.include(`(chain guard) on ${A} drops it`);
    await pair.a.shell(commandOf(found?.remedy));
    expect(await findings(pair.a)).to.deep.equal([]);
  });

  it("suspects WireGuard's port when a live node is reachable on the LAN only", async () => {
    await using pair = await openPair("ipv4");
    // The mesh is a plain link here, so it is cut by hand.
    await pair.b.shell("ip address flush dev cos0");
    await nft(pair.b, "input", "udp dport 51820 drop");
    const [found] = await findings(pair.a, pair.b);
    expect(found?.what)
      .to.include("not through the mesh: WireGuard (UDP 51820)")
      .and.include(`on ${B} drops it`);
    expect(commandOf(found?.remedy)).to.equal("nft insert rule inet site guard udp dport 51820 accept");
  });

  it("names ufw on the node that runs it", async () => {
    await using pair = await openPair("ipv4");
    await pair.b.shell("iptables-nft-restore", UFW);
    const [input, forward] = await findings(pair.b);
    expect(input?.what)
      .to.include("(chain INPUT, managed by ufw)")
      .and.include("WireGuard (UDP 51820) on eth0")
      .and.include("slurmd (TCP 6818)");
    expect(commandOf(input?.remedy))
      .to.include("ufw prepend allow in 8686/udp")
      .and.include("ufw prepend allow in on cos0");
    expect(commandOf(forward?.remedy)).to.include("ufw route prepend allow in on cni0");
  });

  it("names firewalld", async () => {
    await using pair = await openPair();
    const rules =
      "ct state { established, related } accept; iifname eth0 accept; reject with icmpx admin-prohibited";
    await pair.b.shell(
      "nft -f -",
      `table inet firewalld { chain filter_INPUT { type filter hook input priority 10; ${rules}; }; }`,
    );
    const [found] = await findings(pair.b);
    expect(found?.what).to.include("managed by firewalld").and.include("etcd (TCP 2379)");
    expect(commandOf(found?.remedy)).to.include(
      "firewall-cmd --permanent --zone=trusted --change-interface=cos0",
    );
  });

  it("finds Docker's FORWARD policy by connecting from a pod, and its command fixes it", async () => {
    await using pair = await openPair();
    await pair.a.shell("iptables-nft-restore", DOCKER);
    const [rule, connection] = await findings(pair.a);
    expect(rule?.what)
      .to.include("(chain FORWARD, managed by Docker)")
      .and.include("drops forwarded pod traffic");
    expect(connection?.what).to.include(`${A} cannot connect to ${B}, which is up: forwarded pod traffic`);
    expect(commandOf(rule?.remedy)).to.include("iptables -I DOCKER-USER -i cos0 -j ACCEPT");
    await pair.a.shell(commandOf(rule?.remedy));
    expect(await findings(pair.a)).to.deep.equal([]);
    await execa("ip", [
      "netns",
      "exec",
      `${pair.a.namespace}-pod`,
      "ping",
      "-c",
      "1",
      "-W",
      "5",
      "10.112.2.2",
    ]);
  });
});
