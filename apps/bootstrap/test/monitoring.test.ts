import { existsSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseOverview } from "@cluster-os/api";
import { expect } from "chai";
import { execa } from "execa";
import { getText, serve, type Routes } from "../src/monitoring/http.ts";
import { hubMetrics, meshMetrics } from "../src/monitoring/metrics.ts";
import { describeAlerts, describeServices } from "../src/monitoring/overview.ts";
import { nodeTargets, podTargets } from "../src/monitoring/targets.ts";
import { prometheusConfig } from "../src/monitoring/units.ts";

const REPOSITORY = join(import.meta.dirname, "../../..");

describe("monitoring", () => {
  it("lists etcd on servers only", () => {
    const jobs = (isServer: boolean) =>
      nodeTargets([{ name: "n-a", address: "10.86.0.1", isServer }]).map(({ labels }) => labels["job"]);
    expect(jobs(false)).to.deep.equal(["node", "bootstrap", "mesh"]);
    expect(jobs(true)).to.include("etcd");
  });

  it("lists the ready pods of operators, and not slurmrestd", () => {
    const slices = ["slurm-operator", "slurmrestd"].map((name) => ({
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      metadata: { name, labels: { "kubernetes.io/service-name": name } },
      addressType: "IPv4" as const,
      ports: [{ name: "http", port: 8080 }],
      endpoints: [{ addresses: ["10.0.0.1"] }, { addresses: ["10.0.0.2"], conditions: { ready: false } }],
    }));
    expect(podTargets(slices)).to.deep.equal([
      { targets: ["10.0.0.1:8080"], labels: { job: "slurm-operator" } },
    ]);
  });

  it("describes the services that exist", () => {
    const conditions = [
      { type: "Ready", status: "True" as const, reason: "", message: "", lastTransitionTime: "" },
    ];
    expect(
      describeServices({ slurm: { conditions, jobs: { running: 2, pending: 0 } }, hub: {} }),
    ).to.deep.equal({
      storage: undefined,
      slurm: "ready, jobs: 2 running, 0 pending",
      hub: "not ready (starting)",
    });
  });

  it("shows firing alerts, critical ones first", () => {
    const alerts = [
      ["A", "warning", "firing"],
      ["B", "critical", "pending"],
      ["C", "critical", "firing"],
    ].map(([alertname, severity, state]) => ({
      state,
      labels: { alertname, severity },
      annotations: { summary: "why" },
    }));
    expect(describeAlerts(JSON.stringify({ data: { alerts } }))).to.deep.equal(["C: why", "A: why"]);
  });

  it("ignores an outdated or damaged overview, and control characters", () => {
    const text = JSON.stringify({ at: 0, alerts: ["a\x1b[2J"] });
    expect(parseOverview(text, 1000)?.alerts).to.deep.equal(["a [2J"]);
    expect(parseOverview(text, 600_000)).to.equal(undefined);
    expect(parseOverview("{", 0)).to.equal(undefined);
  });

  it("serves its routes, and reports failures and oversized responses", async () => {
    const routes: Routes = new Map(
      Object.entries({
        "/json": async () => [1],
        "/large": async () => "x".repeat(3 << 20),
        "/broken": () => Promise.reject(new Error("down")),
      }),
    );
    await using server = await serve("127.0.0.1", 0, routes);
    const get = (path: string) =>
      getText(
        `http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`,
        new AbortController().signal,
      ).catch(String);
    expect(await get("/json")).to.equal("[1]");
    expect(await get("/large")).to.include("more than");
    expect(await get("/broken")).to.include("status 503");
    expect(await get("/other")).to.include("status 404");
  });
});

describe("monitoring, with Debian's promtool", function () {
  this.timeout(120_000);
  let tree: string;

  /** With the tree's C library, which may be newer than the host's. */
  function promtool(args: readonly string[], input = "") {
    const libraries = join(tree, "usr/lib/x86_64-linux-gnu");
    return execa(
      join(libraries, "ld-linux-x86-64.so.2"),
      ["--library-path", libraries, join(tree, "usr/bin/promtool"), ...args],
      { input },
    );
  }

  before(async function () {
    tree = (await execa(join(REPOSITORY, "tools/root-tree/build.sh"), ["--path"])).stdout;
    if (existsSync(tree)) return;
    console.log("      skipped: needs a tree of tools/root-tree/build.sh");
    this.skip();
  });

  it("every alert fires on its fault, and none on a healthy node", async () => {
    const { stdout } = await promtool([
      "test",
      "rules",
      join(REPOSITORY, "infra/monitoring/alerts.test.yaml"),
    ]);
    expect(stdout).to.include("SUCCESS");
  });

  it("the configuration, the rules and the metrics are valid", async () => {
    const directory = await mkdtemp(join(tmpdir(), "prometheus-"));
    try {
      await writeFile(
        join(directory, "config"),
        prometheusConfig("192.0.2.1", join(REPOSITORY, "infra/monitoring/alerts.yaml")),
      );
      expect(
        (await promtool(["check", "config", "--lint-fatal", join(directory, "config")])).stdout,
      ).to.include("rules found");
    } finally {
      await rm(directory, { recursive: true });
    }
    await promtool(["check", "metrics"], hubMetrics({}) + meshMetrics([], 0));
  });
});
