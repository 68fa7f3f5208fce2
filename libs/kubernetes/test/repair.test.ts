import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { seededRng, silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { execa } from "execa";
import { k3sDistribution, kubeadmDistribution, observedHost, type Command } from "../src/drivers/index.ts";
import type { OpenPorts } from "../src/index.ts";
import { K3S } from "../src/k3s-settings.ts";
import { PATHS } from "../src/settings.ts";
import { FakeCluster } from "./fake-cluster.ts";
import { FakeHost } from "./fake-host.ts";
import { NOW, placement, realHostFacts } from "./fixtures.ts";

const { signal } = new AbortController();
const FORWARDING = "/proc/sys/net/ipv4/ip_forward";
const WEB: OpenPorts = { protocol: "tcp", first: 30080, last: 30080 };
const RANGE: OpenPorts = { protocol: "udp", first: 31000, last: 31010 };

/** A fake node whose iptables is the real one, in the network namespace of the process `pid`, if there is one. */
class Node extends FakeHost {
  pid: number | undefined;
  iptablesRuns = 0;

  override async run(command: Command, signal: AbortSignal) {
    if (command.file !== "iptables")
      return super.run({ ...command, args: command.args.filter(isBlocking) }, signal);
    this.iptablesRuns += 1;
    if (this.pid === undefined) return { exitCode: 0, stdout: "", stderr: "" };
    return this.inNamespace("iptables-nft", ...command.args);
  }

  async inNamespace(...command: string[]) {
    const net = `--net=/proc/${this.pid}/ns/net`;
    const { exitCode, stdout, stderr } = await execa("nsenter", [net, ...command], { reject: false });
    return { exitCode, stdout, stderr };
  }

  override setKernelParameter(name: string, value: string) {
    this.files.set(`/proc/sys/${name.replaceAll(".", "/")}`, value);
    return Promise.resolve(true);
  }
}

function bound(node: Node): object {
  const methods = ["readFile", "list", "inspect", "setKernelParameter"] as const;
  return Object.fromEntries(methods.map((name) => [name, node[name].bind(node)]));
}

function isBlocking(argument: string): boolean {
  return argument !== "--no-block";
}

async function setUp(open: typeof kubeadmDistribution, pid?: number) {
  const node = new Node(new FakeCluster(), "n-a", "10.86.0.1");
  node.pid = pid;
  node.files.set(PATHS.placement, JSON.stringify(placement(1)));
  node.files.set(K3S.joinToken, "token");
  const messages: string[] = [];
  const record = (text: string) => void messages.push(text);
  let now = 0;
  const distribution = open({
    // observedHost spreads the object, which does not copy class methods.
    host: { ...observedHost(node, record), ...bound(node) },
    clock: { now: () => now, wallTime: () => NOW },
    rng: seededRng(1),
    logger: { ...silentLogger, info: record, warn: record },
    meshInterface: "cos0",
  });
  /** Runs repairs for 50 s, and returns what was logged or changed. */
  const repair = async (...openPorts: OpenPorts[]) => {
    messages.length = 0;
    for (let pass = 0; pass < 5; pass += 1) {
      now += 10_000;
      await distribution.repair(openPorts, signal);
    }
    return [...messages];
  };
  await repair();
  const wait = (ms: number) => void (now += ms);
  return { node, distribution, repair, wait };
}

const DISTRIBUTIONS = [
  { open: kubeadmDistribution, units: ["containerd", "cluster-os-balancer", "kubelet"] },
  { open: k3sDistribution, units: ["cluster-os-balancer", "k3s-agent"] },
];

for (const { open, units } of DISTRIBUTIONS) {
  describe(`host repair by ${open.name}`, () => {
    it("restores what another program changed, and then changes nothing", async () => {
      const { node, repair } = await setUp(open);
      const cni = node.files.get(PATHS.cniConfig);
      node.files.delete(PATHS.cniConfig);
      node.files.set(`${PATHS.cniDirectory}/00-other.conflist`, "first");
      node.files.set(`${PATHS.cniDirectory}/87-podman.conflist`, "later");
      node.files.set(FORWARDING, "0\n");
      node.files.set("/sys/class/net/cni0/flags", "0x1003\n");
      node.active.clear();
      await repair();
      expect(node.files.get(PATHS.cniConfig)).to.equal(cni).and.include("cni0");
      expect(await node.list(PATHS.cniDirectory)).to.deep.equal([
        "00-other.conflist.disabled",
        "10-cluster-os.conflist",
        "87-podman.conflist",
      ]);
      expect(node.files.get(FORWARDING)).to.equal("1");
      expect([...node.active]).to.have.members(units.map((unit) => `${unit}.service`));
      expect(await repair()).to.deep.equal([]);
    });

    it("reports a unit that cannot be started once, and starts the others", async () => {
      const { node, repair } = await setUp(open);
      node.active.clear();
      node.failing.push("systemctl start cluster-os-balancer");
      expect((await repair()).filter((text) => text.startsWith("could not"))).to.have.length(1);
      expect(node.active.size).to.equal(units.length - 1);
    });
  });
}

describe("host repair", () => {
  it("checks the packet rules every 25 s, and at the next check after some were deleted", async () => {
    const { node, distribution, wait } = await setUp(kubeadmDistribution);
    const checksRules = async (afterMs: number, mayLackRules = false) => {
      wait(afterMs);
      node.iptablesRuns = 0;
      await distribution.repair([], signal, mayLackRules);
      return node.iptablesRuns > 0;
    };
    expect(await checksRules(50_000)).to.equal(true);
    expect(await checksRules(10_000)).to.equal(false);
    expect(await checksRules(15_000), "leaves kube-proxy 30 s of the promised minute").to.equal(true);
    expect(await checksRules(1000, true), "too soon after the last check").to.equal(false);
    expect(await distribution.repair([], signal)).to.equal(7000);
    expect(await checksRules(7000)).to.equal(true);
  });

  it("pins the kubelet's node name", async () => {
    const { node } = await setUp(kubeadmDistribution);
    expect(node.files.get(PATHS.kubeletEnvironment)).to.include(
      `--hostname-override=${placement(1).nodeName}\n`,
    );
  });

  it("gives the kubelet of k3s the current name servers", async () => {
    const { node, repair } = await setUp(k3sDistribution);
    node.facts = realHostFacts;
    await repair();
    expect(node.files.get(K3S.resolvConf)).to.equal("nameserver 192.168.1.1\n");
  });

  it("registers a k3s server again as a server", async () => {
    const { node, distribution } = await setUp(k3sDistribution);
    node.files.set(K3S.serverToken, "token");
    await distribution.registerAnew(signal);
    expect(node.trace).to.include("run systemctl restart k3s.service");
  });
});

describe("host repair with the real iptables, in a network namespace", function () {
  this.timeout(120_000);
  let holder: ChildProcess | undefined;
  beforeEach(async function () {
    if (process.getuid?.() !== 0) {
      console.log("      skipped: needs root");
      return this.skip();
    }
    // It prints only once it is in the new namespace, and exits when its standard input closes.
    const child = spawn("unshare", ["--net", "sh", "-c", "echo; read _"]);
    holder = child;
    await once(child.stdout, "data");
  });
  afterEach(() => holder?.stdin?.end());

  const rulesOf = async (node: Node) =>
    (await node.inNamespace("iptables-nft-save")).stdout
      .split("\n")
      .filter((line) => line.startsWith("-A"))
      .sort();

  it("restores all rules after `nft flush ruleset`, and then changes nothing", async () => {
    const { node, repair } = await setUp(kubeadmDistribution, holder?.pid);
    await repair(WEB);
    const before = await rulesOf(node);
    expect(before).to.have.length(5);
    await node.inNamespace("nft", "flush", "ruleset");
    expect(await rulesOf(node)).to.deep.equal([]);
    await repair(WEB);
    expect(await rulesOf(node)).to.deep.equal(before);
    expect(await repair(WEB)).to.deep.equal([]);
  });

  it("makes kube-proxy write its rules again after `iptables -F`", async () => {
    const { node, repair } = await setUp(kubeadmDistribution, holder?.pid);
    const mangle = (...args: string[]) => node.inNamespace("iptables-nft", "-t", "mangle", ...args);
    await mangle("-N", "KUBE-PROXY-CANARY");
    await node.inNamespace("iptables-nft", "-t", "nat", "-N", "KUBE-POSTROUTING");
    await node.inNamespace("iptables-nft", "-t", "nat", "-A", "KUBE-POSTROUTING", "-j", "RETURN");
    await repair();
    expect((await mangle("-S")).stdout).to.include("CANARY");
    await node.inNamespace("iptables-nft", "-t", "nat", "-F");
    await repair();
    expect((await mangle("-S")).stdout).to.not.include("CANARY");
  });

  it("makes kube-proxy try again until it has written its rules after a flush", async () => {
    const { node, repair } = await setUp(kubeadmDistribution, holder?.pid);
    const iptables = (table: string, ...args: string[]) =>
      node.inNamespace("iptables-nft", "-t", table, ...args);
    /** kube-proxy puts its canary back after each attempt. */
    const keepsCanary = async () => {
      await iptables("mangle", "-N", "KUBE-PROXY-CANARY");
      await repair();
      return (await iptables("mangle", "-S")).stdout.includes("CANARY");
    };
    await repair();
    await node.inNamespace("nft", "flush", "ruleset");
    await repair();
    expect(await keepsCanary(), "the attempt failed at once").to.equal(false);
    await iptables("nat", "-N", "KUBE-POSTROUTING");
    await iptables("nat", "-I", "POSTROUTING", "-j", "KUBE-POSTROUTING");
    expect(await keepsCanary(), "the attempt added only its jumps").to.equal(false);
    await iptables("nat", "-A", "KUBE-POSTROUTING", "-j", "RETURN");
    expect(await keepsCanary(), "the attempt succeeded").to.equal(true);
  });

  it("routes exactly the declared ports to kube-proxy's node ports", async () => {
    const { node, repair } = await setUp(kubeadmDistribution, holder?.pid);
    const portsWith = async (...openPorts: OpenPorts[]) => {
      await repair(...openPorts);
      const rules = (await rulesOf(node)).filter((rule) => /^-A PREROUTING .* -j KUBE-NODEPORTS$/.test(rule));
      return rules.map((rule) => /-m (\w+ --dport \S+)/.exec(rule)?.[1]);
    };
    expect(await portsWith(WEB, RANGE, WEB)).to.deep.equal(["tcp --dport 30080", "udp --dport 31000:31010"]);
    expect(await portsWith(RANGE)).to.deep.equal(["udp --dport 31000:31010"]);
    expect(await portsWith()).to.deep.equal([]);
  });
});
