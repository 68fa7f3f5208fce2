import { once } from "node:events";
import { expect } from "chai";
import {
  differences,
  isSameRuleset,
  evaluateRuleset,
  planFirewall,
  planPause,
  planRedirect,
} from "../src/index.ts";
import { FirewallError, Nftables } from "../src/drivers/index.ts";
import { arriving, DESIRED } from "./fixtures.ts";
import { TestNetwork, reasonToSkip } from "./namespaces.ts";

const desired = { ...DESIRED, clusterNetworks: ["10.86.0.0/16", "10.112.0.0/12"] };
const plan = planFirewall(desired);
const SSH = 22;
const [GOSSIP, WIREGUARD, DECLARED, API, KUBELET, OTHER] = [8686, 51_820, 443, 6443, 10_250, 5000];
const ALL = [SSH, GOSSIP, WIREGUARD, DECLARED, API, KUBELET, OTHER];

const reason = await reasonToSkip();
if (reason !== undefined) it(`the kernel's packet filter is not tested here: ${reason}`);
else {
  describe("the kernel's packet filter, with sockets on both sides", function () {
    this.timeout(120_000);
    let network: TestNetwork;
    let nftables: Nftables;
    const nft = (...args: readonly string[]) => network.run("node", "nft", ...args);

    /** Opens a connection from the neighbour. `echo` sends a word over it and returns the reply. */
    async function connected(port: number) {
      const script = `exec 3<>/dev/tcp/192.0.2.1/${port}; echo connected; read; echo word >&3; head -n 1 <&3`;
      const call = network.start("neighbour", "bash", "-c", script);
      await once(call.stdout, "data");
      const echo = async (): Promise<string | undefined> => {
        call.stdin.write("continue\n");
        return (await call).stdout.split("\n").at(-1);
      };
      return { echo };
    }

    before(async () => {
      network = await TestNetwork.open();
      nftables = new Nftables({ namespace: network.namespace("node") });
      await network.listen("node", ALL);
      await network.listen("pod", [OTHER]);
    });
    after(() => network?.[Symbol.asyncDispose]());

    it("has no table at first, and removing it succeeds", async () => {
      expect(await nftables.observe()).to.equal(undefined);
      await nftables.remove();
      expect(await nftables.observe()).to.equal(undefined);
    });

    it("matches the plan exactly after it is loaded", async () => {
      await nftables.replace(plan);
      expect(differences(await nftables.observe(), plan)).to.deep.equal([]);
      expect(isSameRuleset(await nftables.observe(), plan)).to.equal(true);
    });

    it("lets the neighbour reach only the open ports", async () => {
      const open = ["tcp/22", "tcp/8686", "udp/8686", "udp/51820", "tcp/443"];
      for (const address of ["192.0.2.1", "fd00:db8::1"]) {
        const at = (target: string) => target.replace("/", `/${address}/`);
        const closed = ALL.flatMap((port) => [`tcp/${port}`, `udp/${port}`]).filter(
          (target) => !open.includes(target),
        );
        const replied = await network.probe("neighbour", closed.map(at), open.map(at));
        expect(replied).to.deep.equal(open.map(at).sort());
      }
      await network.run("neighbour", "ping", "-c", "1", "-W", "20", "192.0.2.1");
      await network.run("neighbour", "ping", "-c", "1", "-W", "20", "fd00:db8::1");
    });

    it("blocks the neighbour from the cluster's addresses and from pods", async () => {
      const targets = [
        "tcp/10.86.0.1/6443",
        "tcp/10.86.0.1/10250",
        "tcp/10.112.1.9/5000",
        "udp/10.112.1.9/5000",
      ];
      const awaited = ["tcp/192.0.2.1/22"];
      expect(await network.probe("neighbour", targets, awaited)).to.deep.equal(awaited);
      const listing = await nft("list", "table", "inet", "cluster_os");
      expect(listing).to.match(
        /oifname .* counter packets [1-9]\d* .* drop comment "pods and mesh from elsewhere"/,
      );
      expect(listing).to.match(/ip daddr .* counter packets [1-9]\d* .* drop/);
    });

    it("opens the MPI ports to the listed addresses only, and not on the mesh address", async () => {
      const [target, ssh] = ["tcp/192.0.2.1/5000", "tcp/192.0.2.1/22"];
      const admit = async (...peers: readonly string[]) => {
        const direct = planFirewall({
          ...desired,
          mpi: { ports: { protocol: "tcp", first: OTHER, last: OTHER + 9 }, peers },
        });
        await nftables.replace(direct);
        expect(differences(await nftables.observe(), direct)).to.deep.equal([]);
      };
      await admit("192.0.2.8", "192.0.2.9");
      const closed = ["tcp/192.0.2.1/6443", "udp/192.0.2.1/5000", "tcp/10.86.0.1/5000"];
      expect(await network.probe("neighbour", closed, [target])).to.deep.equal([target]);
      await admit("192.0.2.8");
      expect(await network.probe("neighbour", [target], [ssh])).to.deep.equal([ssh]);
      await nftables.replace(plan);
    });

    it("lets members and pods reach everything, and pods reach the LAN", async () => {
      for (const source of ["member", "pod"]) {
        const targets = ["tcp/10.86.0.1/6443", "tcp/10.86.0.1/10250", "udp/10.86.0.1/5000"];
        expect(await network.probe(source, [], targets)).to.deep.equal([...targets].sort());
      }
      expect(await network.probe("member", [], ["tcp/10.112.1.9/5000"])).to.deep.equal([
        "tcp/10.112.1.9/5000",
      ]);
      await network.listen("neighbour", [OTHER]);
      expect(await network.probe("pod", [], ["tcp/192.0.2.9/5000"])).to.deep.equal(["tcp/192.0.2.9/5000"]);
    });

    it("lets the host's other networks reach the host, but not the cluster's addresses", async () => {
      const own = ["tcp/172.17.0.1/5000"];
      expect(await network.probe("container", ["tcp/10.86.0.1/6443"], own)).to.deep.equal(own);
    });

    it("forwards a declared port that a Service translates to a pod, and no other port", async () => {
      await nft("add", "table", "ip", "services");
      await nft("add", "chain", "ip", "services", "pre", "{ type nat hook prerouting priority dstnat; }");
      for (const port of [443, 444])
        await nft(
          "add",
          "rule",
          "ip",
          "services",
          "pre",
          "ip",
          "daddr",
          "192.0.2.1",
          "tcp",
          "dport",
          String(port),
          "dnat",
          "to",
          "10.112.1.9:5000",
        );
      const replied = await network.probe("neighbour", ["tcp/192.0.2.1/444"], ["tcp/192.0.2.1/443"]);
      expect(replied).to.deep.equal(["tcp/192.0.2.1/443"]);
      await nft("delete", "table", "ip", "services");
    });

    for (const [where, endpoint] of [
      ["a pod on another node", "10.112.2.9"],
      ["a pod on this node", "10.112.1.9"],
      ["this node's host network", "10.86.0.1"],
    ]) {
      it(`lets a declared NodePort through to ${where}, and drops an undeclared one`, async () => {
        if (endpoint === "10.112.2.9") {
          await network.run("member", "ip", "address", "add", `${endpoint}/32`, "dev", "lo");
          await network.run("node", "ip", "route", "add", "10.112.2.0/24", "via", "10.86.0.9");
          // UDP responses must come from the pod's address.
          await network.run("member", "ip", "route", "add", "10.86.0.1/32", "dev", "eth0", "src", endpoint);
          await network.listen("member", [KUBELET]);
        }
        const target = `${endpoint}:${endpoint === "10.112.2.9" ? KUBELET : OTHER}`;
        // What kube-proxy does: DNAT on every local address, and masquerading for traffic from outside.
        await nft(`table ip services {
          chain pre { type nat hook prerouting priority dstnat;
            ip daddr { 192.0.2.1, 10.87.0.5 } meta l4proto { tcp, udp } th dport { 30080, 30081 } dnat to ${target}; }
          chain post { type nat hook postrouting priority srcnat; ct status dnat masquerade; }
        }`);
        const openPorts = [{ protocol: "tcp", first: 30_080, last: 30_080 } as const];
        const declared = planFirewall({ ...DESIRED, openPorts });
        const closed = ["tcp/192.0.2.1/30081", "udp/192.0.2.1/30080", "udp/192.0.2.1/30081"];
        if (endpoint === "10.86.0.1") closed.push("tcp/10.87.0.5/30080");
        const open = ["tcp/192.0.2.1/30080"];
        try {
          await nftables.replace(declared);
          expect(differences(await nftables.observe(), declared)).to.deep.equal([]);
          expect(await network.probe("neighbour", closed, open)).to.deep.equal(open);
          await nftables.remove();
          expect(await network.probe("neighbour", [], closed)).to.have.members(closed);
        } finally {
          await nft("delete", "table", "ip", "services");
          await nftables.replace(plan);
        }
      });
    }

    for (const command of [
      "flush ruleset",
      "flush table inet cluster_os",
      "insert rule inet cluster_os input tcp dport 6443 accept",
      "add chain inet cluster_os forward { policy drop; }",
      "add chain inet cluster_os extra { type filter hook input priority -5; policy drop; }",
      "add table inet cluster_os { flags dormant; }",
    ]) {
      it(`detects and repairs: nft ${command}`, async () => {
        await nft(command);
        expect(isSameRuleset(await nftables.observe(), plan)).to.equal(false);
        expect(differences(await nftables.observe(), plan)).to.not.be.empty;
        await nftables.replace(plan);
        expect(isSameRuleset(await nftables.observe(), plan)).to.equal(true);
      });
    }

    it("preserves other tables and repairs its own", async () => {
      await nft("add", "table", "inet", "theirs");
      await nft("add", "chain", "inet", "theirs", "in", "{ type filter hook input priority 0; }");
      await nft("add", "rule", "inet", "theirs", "in", "tcp", "dport", "9", "drop");
      const theirs = await nft("list", "table", "inet", "theirs");
      await nft("flush", "chain", "inet", "cluster_os", "input");
      expect(differences(await nftables.observe(), plan)).to.have.length(plan.chains[0]?.rules.length ?? 0);
      await nftables.replace(plan);
      expect(differences(await nftables.observe(), plan)).to.deep.equal([]);
      expect(await nft("list", "table", "inet", "theirs")).to.equal(theirs);
      expect(
        evaluateRuleset(
          await nft("--json", "list", "ruleset"),
          arriving({ destinationPort: 9 }),
          ({ table }) => table === "cluster_os",
        ),
      ).to.deep.equal({ judgement: "drop", table: "inet theirs" });
    });

    it("breaks no connection when it is loaded or when a port is closed", async () => {
      await nftables.remove();
      const ssh = await connected(22);
      await nftables.replace(plan);
      expect(await ssh.echo()).to.equal("word");
      const declared = await connected(443);
      await nftables.replace(planFirewall({ ...desired, openPorts: [] }));
      expect(await declared.echo()).to.equal("word");
      const reachable = await network.probe("neighbour", ["tcp/192.0.2.1/443"], ["tcp/192.0.2.1/22"]);
      expect(reachable).to.deep.equal(["tcp/192.0.2.1/22"]);
    });

    it("changes nothing if nft rejects the rules, and reports that", async () => {
      const before = await nftables.observe();
      const invalid = { chains: [{ ...plan.chains[0], rules: [{ comment: "x", expr: [{ nonsense: 1 }] }] }] };
      const failure = await nftables
        .replace(invalid as unknown as typeof plan)
        .catch((error: unknown) => error);
      expect(failure).to.be.instanceOf(FirewallError);
      expect(String(failure)).to.include("nothing was changed");
      expect(await nftables.observe()).to.deep.equal(before);
    });

    it("drops nothing in observe mode", async () => {
      await nftables.replace(planFirewall({ ...desired, mode: "observe" }));
      const targets = ["tcp/192.0.2.1/6443", "udp/192.0.2.1/5000", "tcp/10.112.1.9/5000"];
      expect(await network.probe("neighbour", [], targets)).to.deep.equal([...targets].sort());
    });

    it("removes only its own table", async () => {
      await nftables.remove();
      expect(await nftables.observe()).to.equal(undefined);
      expect(await nft("list", "tables")).to.equal("table inet theirs");
    });

    it("delays new connections during a pause, and lets them through afterwards", async () => {
      const table = { family: "ip", name: "pause" } as const;
      const pause = new Nftables({ namespace: network.namespace("node"), table });
      await network.listen("member", [6827, 6828]);
      const [paused, free] = ["tcp/10.86.0.9/6827", "tcp/10.86.0.9/6828"];
      await pause.replace(planPause({ network: "10.86.0.0/16", port: 6827 }));
      expect(await network.probe("node", [paused], [free])).to.deep.equal([free]);
      await pause.remove();
      expect(await network.probe("node", [], [paused, free])).to.deep.equal([paused, free]);
    });

    it("redirects connections for a service's old address, and nothing else", async () => {
      const table = { family: "ip", name: "moves" } as const;
      const redirectTable = new Nftables({ namespace: network.namespace("node"), table });
      const [servicePort, oldAddress] = [6817, "10.86.0.77"];
      await network.listen("member", [servicePort, OTHER]);
      for (const { to, other } of [
        { to: "10.86.0.9", other: ["tcp/10.86.0.9/5000"] },
        { to: "10.86.0.1", other: ["tcp/10.86.0.1/5000"] },
      ]) {
        if (to === "10.86.0.1") await network.listen("node", [servicePort]);
        const redirect = planRedirect({ network: "10.86.0.0/16", port: servicePort, to });
        expect(isSameRuleset(await redirectTable.observe(), redirect)).to.equal(false);
        await redirectTable.replace(redirect);
        expect(differences(await redirectTable.observe(), redirect)).to.deep.equal([]);
        expect(isSameRuleset(await redirectTable.observe(), redirect)).to.equal(true);
        const redirected = [`tcp/${to}/${servicePort}`, `tcp/${oldAddress}/${servicePort}`, ...other].sort();
        const unreachable = [
          `tcp/${oldAddress}/5000`,
          `udp/${oldAddress}/${servicePort}`,
          `tcp/192.0.2.9/${servicePort}`,
        ];
        expect(await network.probe("node", unreachable, redirected)).to.deep.equal(redirected);
      }
      await redirectTable.remove();
      expect(await redirectTable.observe()).to.equal(undefined);
      expect(
        await network.probe("node", [`tcp/${oldAddress}/${servicePort}`], ["tcp/10.86.0.9/5000"]),
      ).to.deep.equal(["tcp/10.86.0.9/5000"]);
    });
  });
}
