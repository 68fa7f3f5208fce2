import { runProgram, type LineTriggers } from "@cluster-os/host";
import type { KubernetesStatus } from "@cluster-os/kubernetes";
import type { LinkState } from "@cluster-os/mesh";
import { Notifier } from "@cluster-os/reconcile";
import { Timeouts } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { StatusProbe } from "../src/control-plane/status-probe.ts";
import { firewallEvents, NFT_MONITOR } from "../src/firewall/events.ts";
import { kubernetesPeriodMs, type PaceInput } from "../src/kubernetes/pace.ts";
import { CachedLink } from "../src/mesh/cached-link.ts";
import { delayed } from "../src/triggers.ts";

const VOTER = { id: "1", name: "a", address: "10.86.0.1", isLearner: false, healthy: true };
const SERVER: KubernetesStatus = {
  kind: "server",
  kubeletActive: true,
  apiReady: true,
  etcdMembers: [VOTER],
  leader: "a",
};

describe("a delayed trigger", () => {
  it("fires once for a burst, and not after it is disposed of", async () => {
    const source = new Notifier();
    let fired = 0;
    const subscription = delayed(source.trigger, 5)(() => void (fired += 1));
    source.notify();
    source.notify();
    expect(fired).to.equal(0);
    await delay(20);
    source.notify();
    subscription[Symbol.dispose]();
    await delay(20);
    expect(fired).to.equal(1);
  });
});

describe("the firewall's events", () => {
  it("distinguish the deletion of our tables and of the NAT table from other changes", () => {
    const filters: ((line: string) => boolean)[] = [];
    const tables: LineTriggers = (accepts) => {
      filters.push(accepts);
      return new Notifier().trigger;
    };
    firewallEvents(tables);
    const matches = (line: string) => filters.map((accepts) => accepts(line));
    expect(matches("delete table inet cluster_os")).to.deep.equal([true, false, false]);
    expect(matches("delete table ip nat")).to.deep.equal([false, true, false]);
    expect(matches("delete table ip cluster_os_lan")).to.deep.equal([false, false, true]);
    for (const line of [
      "add table inet cluster_os",
      "delete table inet cluster_os2",
      "delete table ip filter",
    ])
      expect(matches(line), line).to.deep.equal([false, false, false]);
  });

  it("come from a command that the real nft accepts, and that reports no rules", async function () {
    if (process.getuid?.() !== 0) {
      console.log("      skipped: needs root");
      return this.skip();
    }
    // nft prints nothing when it has subscribed, so the change is repeated until it is reported.
    const script = `
      (while sleep 0.1; do
        nft 'add table ip nat; add chain ip nat c; add rule ip nat c accept'
        nft flush ruleset
      done) &
      nft "$@" | sed '/^delete table/q'`;
    // The kernel kills the processes when the PID namespace's init exits.
    const namespaces = ["--net", "--pid", "--kill-child"];
    const output = await runProgram("unshare", [...namespaces, "sh", "-c", script, "sh", ...NFT_MONITOR], {
      timeoutMs: 50_000,
    });
    expect(output).to.include("delete table ip nat").and.not.include("rule");
  }).timeout(60_000);
});

describe("the cached state of the mesh interface", () => {
  it("is read again after an event, also one during the read, and after a change or failure", async () => {
    let reads = 0;
    let isMissing = false;
    const observe = async (): Promise<LinkState> => {
      if (isMissing) throw new Error("no such interface");
      return { isUp: true, mtu: ++reads, addresses: [], routes: [] };
    };
    const driver = { observe, act: async () => {}, addWireGuard: async () => {}, meshMtu: async () => 1420 };
    const link = new CachedLink(driver, { now: () => 0 });
    const read = () =>
      link.observe("cos0").then(
        ({ mtu }) => mtu,
        () => "failed",
      );
    const first = read();
    link.invalidate();
    expect([await first, await read(), await read()]).to.deep.equal([1, 2, 2]);
    await link.act("cos0", { kind: "set-up" });
    isMissing = true;
    expect(await read()).to.equal("failed");
    isMissing = false;
    expect(await read()).to.equal(3);
  });
});

describe("the Kubernetes loop", () => {
  it("is slow only while everything is healthy", () => {
    const idle = {
      awaitsClocks: false,
      isBusy: false,
      certificatesMs: 60_000,
      servers: 1,
      repairMs: 50_000,
      timeouts: Timeouts.DEFAULT,
    };
    const period = (change: Partial<PaceInput>) => kubernetesPeriodMs({ ...idle, status: SERVER, ...change });
    expect(period({})).to.equal(25_000);
    expect(period({ status: { ...SERVER, kind: "worker", etcdMembers: [] } })).to.equal(50_000);
    expect(period({ timeouts: new Timeouts(10) })).to.equal(50_000);
    expect(period({ repairMs: 8000 })).to.equal(8000);
    expect(period({ certificatesMs: 5000 })).to.equal(6000);
    expect(period({ isBusy: true })).to.equal(1000);
    expect(period({ isBusy: true, awaitsClocks: true })).to.equal(200);
    const unsettled = [
      { servers: 3 },
      { status: { ...SERVER, leader: undefined } },
      { status: { ...SERVER, etcdMembers: [{ ...VOTER, healthy: false }] } },
    ];
    for (const change of unsettled) expect(period(change)).to.equal(10_000);
  });

  it("is woken once when the control plane sees another status, or its requests start to fail", async () => {
    let status = SERVER;
    let fired = 0;
    const probe = new StatusProbe({ status: async () => status });
    const { signal } = new AbortController();
    await probe.status(signal);
    using _subscription = probe.suspected(() => void (fired += 1));
    await probe.status(signal);
    expect(fired).to.equal(0);
    status = { ...SERVER, apiReady: false };
    await probe.status(signal);
    expect(fired).to.equal(1);
    const fail = () => probe.watch(() => Promise.reject(new Error("rejected"))).catch(() => "failed");
    expect([await fail(), await fail(), fired]).to.deep.equal(["failed", "failed", 2]);
  });
});
