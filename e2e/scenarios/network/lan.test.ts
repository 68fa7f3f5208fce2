import { expect } from "chai";
import { kubectlJson } from "../../support/cluster-os.ts";
import { labNodes, type LabNode } from "../../support/machines.ts";
import { waitForLeases } from "../../support/network/leases.ts";
import { expectOutsideNameInPods } from "../../support/network/names.ts";
import { expectNodePortFromLaptop } from "../../support/network/node-port.ts";
import { eventually, MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";
import { describeForeignFirewall } from "./foreign-firewall.part.ts";
import { describeJobs } from "./jobs.part.ts";
import type { LanCluster } from "./lan-cluster.ts";
import { describeNames } from "./names.part.ts";
import { describeReadiness } from "./readiness.part.ts";
import { describeRepair } from "./repair.part.ts";

const NODES = 3;
/** None of the built-in plans, so every test below also shows that nothing assumes their addresses. */
const ADDRESS_PLAN = "addressPlan: { mesh: 10.40.0.0/16, services: 10.41.0.0/16, pods: 10.48.0.0/12 }";
/** Leaves time to stop the router before it hands out a lease. In seconds. */
const LEASE_DELAY_S = 10;

const cluster = scenario({
  nodes: NODES,
  up: ["--lease-delay", String(LEASE_DELAY_S), "--config-line", ADDRESS_PLAN],
  minutes: 15,
  diskGib: 4,
  group: "cluster",
});

/** Each test leaves the cluster healthy, so `--grep` can select any of them. */
describe("three nodes behind an ordinary router", function () {
  this.timeout(6 * MINUTE_MS);

  const { lab } = cluster;
  let nodes: readonly LabNode[] = [];
  let leasesAtFormation: readonly (string | undefined)[] = [];
  const lan: LanCluster = {
    lab,
    nodes: () => nodes,
    node: (number) => nodes[number - 1] ?? expect.fail(`there is no machine m${number}`),
  };

  before("the cluster forms while the router is off, and then the router starts", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot("--no-wait");
    await lab.router().stop();
    await cluster.up();
    nodes = await labNodes(lab);
    leasesAtFormation = await Promise.all(nodes.map(({ machine }) => machine.lanAddress()));
    await lab.router().start();
    await waitForLeases(await lab.machines());
  });

  after(tearDownLab);

  it("pods resolve outside names within a minute after the first name server appears", async () => {
    expect(leasesAtFormation).to.deep.equal([undefined, undefined, undefined]);
    await expectOutsideNameInPods(lan.node(1));
  });

  it("uses the address plan of the config file", async () => {
    expect(nodes.map(({ meshAddress }) => meshAddress)).to.have.members([
      "10.40.0.1",
      "10.40.0.2",
      "10.40.0.3",
    ]);
    const api = await kubectlJson<{ spec: { clusterIP: string } }>("get", "service", "kubernetes");
    expect(api.spec.clusterIP).to.equal("10.41.0.1");
    const dns = ["get", "pods", "--namespace=kube-system", "--selector=k8s-app=kube-dns"];
    await eventually("CoreDNS's addresses", async () => {
      const { items } = await kubectlJson<{ items: { status: { podIP?: string } }[] }>(...dns);
      expect(items).to.have.length.greaterThan(0);
      for (const { status } of items) expect(status.podIP).to.match(/^10\.48\./);
    });
  });

  it("the laptop reaches a NodePort in openPorts on every node, and no other NodePort", () =>
    expectNodePortFromLaptop(lab, nodes));

  describe("names", () => describeNames(lan));
  describe("jobs", () => describeJobs(lan));
  describe("a node repairs within a minute", () => describeRepair(lan));
  describe("readiness", () => describeReadiness(lan));
  describe("doctor", () => describeForeignFirewall(lan));
});
