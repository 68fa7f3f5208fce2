/** The cluster's own Prometheus, and the support bundle, on three nodes with storage and JupyterHub. */
import { readdirSync, readFileSync } from "node:fs";
import { MONITORING_PORTS } from "@cluster-os/api";
import { expect } from "chai";
import { must, patch } from "../../support/cluster-os.ts";
import type { LabNode } from "../../support/machines.ts";
import { clusterNodes } from "../../support/nodes.ts";
import { eventually, MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";
import { JupyterCluster } from "../jupyter/cluster.ts";
import { supportBundle } from "./support-bundle.part.ts";

const DASHBOARDS = new URL("../../../infra/monitoring/dashboards/", import.meta.url);
const JOBS = [
  ...["node", "bootstrap", "mesh", "etcd", "hub", "kube-dns"],
  ...["clusternode", "slurm", "workspace", "jupyterhub"].map((name) => `${name}-operator`),
];

interface Target {
  readonly labels: { readonly job: string; readonly instance: string };
  readonly health: string;
  readonly scrapeUrl: string;
  readonly lastError: string;
}

const cluster = scenario(
  {
    nodes: 3,
    features: "jupyter",
    timeoutScale: 3,
    waits: { atLeastMs: 6 * MINUTE_MS, everyMs: 5000 },
    minutes: 20,
    diskGib: 16,
  },
  JupyterCluster,
);

describe("monitoring (disruptive)", function () {
  this.timeout(30 * MINUTE_MS);
  let server: LabNode, victim: LabNode;

  async function request<T>(path: string): Promise<T> {
    const url = `http://${server.meshAddress}:${MONITORING_PORTS.prometheus}/api/v1/${path}`;
    return (JSON.parse(await server.machine.run(["busybox", "wget", "-qO-", url])) as { data: T }).data;
  }
  const query = async (expression: string) =>
    (await request<{ result: unknown[] }>(`query?query=${encodeURIComponent(expression)}`)).result;
  const setMonitoring = (monitoring: true | null) =>
    eventually("the setting", () => patch("clusterconfiguration", "cluster", { spec: { monitoring } }));

  before("three nodes with monitoring", async function () {
    this.timeout(45 * MINUTE_MS);
    await cluster.boot();
    await cluster.becomeReady();
    const first = (await clusterNodes()).find(({ status }) => status?.roles?.includes("server"));
    server = cluster.node(first?.metadata.name);
    victim = cluster.nodes.findLast((node) => node !== server) ?? expect.fail("one node is on");
    await setMonitoring(true);
  });
  after(tearDownLab);

  describe("with all nodes on", () => {
    it("Prometheus scrapes every target", async () => {
      await eventually("all targets are up", async () => {
        const { activeTargets } = await request<{ activeTargets: Target[] }>("targets");
        const down = activeTargets.filter(({ health }) => health !== "up");
        expect(down, down.map((one) => `${one.scrapeUrl}: ${one.lastError}`).join("; ")).to.be.empty;
        expect(activeTargets.map(({ labels }) => labels.job)).to.include.members(JOBS);
        const nodes = activeTargets.flatMap(({ labels }) => (labels.job === "node" ? labels.instance : []));
        expect(nodes).to.have.members(cluster.nodes.map(({ name }) => name));
      });
    });

    it("the exporters and Prometheus listen on the mesh only", async () => {
      for (const port of Object.values(MONITORING_PORTS))
        await eventually(`port ${port}`, async () => {
          const listening = await server.machine.run(["ss", "-Hltn", `sport = ${port}`]);
          expect(listening.match(/\S+:\d+/g)).to.deep.equal([`${server.meshAddress}:${port}`]);
        });
    });

    for (const file of readdirSync(DASHBOARDS))
      it(`every query of the dashboard ${file} returns data`, async () => {
        const { panels } = JSON.parse(readFileSync(new URL(file, DASHBOARDS), "utf8")) as {
          panels: { targets: { expr: string }[] }[];
        };
        await eventually("data", async () => {
          for (const { expr } of panels.flatMap(({ targets }) => targets))
            expect(await query(expr), expr).not.to.be.empty;
        });
      });
  });

  describe("support bundle", () => supportBundle(cluster, () => server));

  // A suite of its own, because mocha runs a suite's tests before its nested suites.
  describe("faults", () => {
    after(() => setMonitoring(null));

    it("a killed node fires an alert, which `status` shows until the node is back", async () => {
      const status = () => server.machine.run(["cluster-os", "status"]);
      const firing = () =>
        query(`ALERTS{alertname="NodeDown",alertstate="firing",instance="${victim.name}"}`);
      await eventually("no alert", async () => expect(await firing()).to.be.empty);
      await must(["kill", String(victim.machine.number)]);
      try {
        await eventually("the alert", async () => expect(await firing()).to.have.length(1));
        await eventually("status", async () =>
          expect(await status())
            .to.include(`NodeDown: ${victim.name}`)
            .and.include("SLURM: "),
        );
      } finally {
        await must(["start", String(victim.machine.number)]);
      }
      await eventually("the alert resolves", async () => expect(await firing()).to.be.empty);
      await eventually("status", async () =>
        expect(await status())
          .to.include("Alerts:")
          .and.not.include("NodeDown"),
      );
    });

    it("Prometheus stops when monitoring is turned off, and the node exporter stays", async () => {
      await setMonitoring(null);
      await eventually("stopped", async () => {
        const { stdout } = await server.machine.exec([
          "systemctl",
          "is-active",
          "cluster-os-prometheus",
          "cluster-os-node-exporter",
        ]);
        expect(stdout.trim()).to.equal("inactive\nactive");
      });
    });
  });
});
