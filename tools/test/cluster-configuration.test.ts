import { CLUSTER_CONFIGURATION_DEFAULTS, clusterConfigurationObject, settingsOfFile } from "@cluster-os/api";
import { HOST_ENTRIES, INVALID_CONFIGURATIONS, OPEN_PORT_ENTRIES } from "@cluster-os/api/testing";
import { expect } from "chai";
import type { ApiServer } from "./api-server.ts";
import { asAgent, asServer, requireKubectlSuccess, startCluster } from "./cluster.ts";

describe("ClusterConfiguration on a real API server", function () {
  this.timeout(180_000);
  let api: ApiServer;

  before(async function () {
    const started = await startCluster(["n-a"]);
    if ("missing" in started) {
      console.log(`      skipped: ${started.missing}`);
      return this.skip();
    }
    api = started;
  });

  after(() => api?.[Symbol.asyncDispose]());

  const dryRun = (input: object) =>
    api.kubectl(["create", "--dry-run=server", "-o", "json", "-f", "-"], { input });

  it("the CRD is established with a structural schema", async () => {
    const path = "jsonpath={range .status.conditions[*]}{.type}={.status}:{.reason} {end}";
    const { stdout } = await api.kubectl(["get", "crd/clusterconfigurations.cluster-os.dev", "-o", path]);
    expect(stdout).to.contain("Established=True").and.not.contain("NonStructuralSchema");
  });

  for (const { name, spec, field, reason } of INVALID_CONFIGURATIONS) {
    it(`rejects ${name}, with the field and the reason`, async () => {
      const { isDone, stderr } = await dryRun({ ...clusterConfigurationObject(settingsOfFile({})), spec });
      expect(isDone).to.equal(false);
      expect(stderr).to.contain(`spec.${field}: `).and.contain(reason);
    });
  }

  for (const [entry, isValid] of OPEN_PORT_ENTRIES) {
    it(`${isValid ? "accepts" : "rejects"} ${entry} in openPorts`, async () => {
      const spec = { openPorts: [entry] };
      const { isDone, stderr } = await dryRun({ ...clusterConfigurationObject(settingsOfFile({})), spec });
      expect(isDone, stderr).to.equal(isValid);
      if (!isValid)
        expect(stderr).to.contain("spec.openPorts[0]").and.contain("must be a port from 1 to 65535");
    });
  }

  it("checks the entries of spec.hosts as zod does", async () => {
    for (const [entry, reason] of HOST_ENTRIES) {
      const spec = { hosts: [{ name: "a", ...entry }] };
      const { isDone, stderr } = await dryRun({ ...clusterConfigurationObject(settingsOfFile({})), spec });
      expect(isDone ? "accepted" : stderr, JSON.stringify(entry)).to.contain(reason ?? "accepted");
    }
  });

  it("knows the names of time zones", async () => {
    const withZone = (timeZone: string) => dryRun(clusterConfigurationObject(settingsOfFile({ timeZone })));
    for (const name of ["UTC", "Etc/GMT+5", "America/Argentina/Salta", "US/Eastern"])
      expect((await withZone(name)).stderr).to.equal("");
    for (const name of ["Europe/Berln", "Europe/BERLIN", "America/Argentina"])
      expect((await withZone(name)).stderr)
        .to.contain("spec.timeZone")
        .and.contain("timedatectl list-timezones");
  });

  it("rejects a second object with another name", async () => {
    const object = clusterConfigurationObject(settingsOfFile({}));
    const { isDone, stderr } = await dryRun({ ...object, metadata: { name: "another" } });
    expect(isDone).to.equal(false);
    expect(stderr).to.contain("there is one ClusterConfiguration, and its name is cluster");
  });

  it("the API server applies the same defaults as zod", async () => {
    const { spec: _, ...bare } = clusterConfigurationObject(settingsOfFile({}));
    const partial = { servers: { thresholds: { five: 5 } } };
    const { servers } = CLUSTER_CONFIGURATION_DEFAULTS;
    for (const [input, expected] of [
      [bare, CLUSTER_CONFIGURATION_DEFAULTS],
      [{ ...bare, spec: {} }, CLUSTER_CONFIGURATION_DEFAULTS],
      [
        { ...bare, spec: partial },
        { ...CLUSTER_CONFIGURATION_DEFAULTS, servers: { ...servers, thresholds: { three: 3, five: 5 } } },
      ],
    ] as const) {
      const { isDone, stdout, stderr } = await dryRun(input);
      expect(isDone, stderr).to.equal(true);
      expect((JSON.parse(stdout) as { spec: object }).spec).to.deep.equal(expected);
    }
  });

  it("a server's bootstrap creates it once and reports its status, which kubectl get shows", async () => {
    const input = clusterConfigurationObject(settingsOfFile({ maxServers: 3 }));
    requireKubectlSuccess(await api.kubectl(["create", "-f", "-"], { ...asServer, input }));
    const again = await api.kubectl(["create", "-f", "-"], { ...asServer, input });
    expect(again.stderr).to.contain("already exists");
    const condition = (type: string, message: string) => ({
      type,
      status: "True",
      reason: "Test",
      message,
      lastTransitionTime: "2026-01-01T00:00:00Z",
    });
    const status = {
      servers: { wanted: 3, answering: 2 },
      conditions: [condition("Ready", ""), condition("ServersSettled", "the desired nodes are servers")],
    };
    const flags = ["--server-side", "--subresource=status", "-f", "-"];
    requireKubectlSuccess(
      await api.kubectl(["apply", ...flags], { ...asServer, input: { ...input, spec: undefined, status } }),
    );
    const lines = (await api.kubectl(["get", "cc", "-o", "wide"])).stdout.split("\n");
    const [head, row] = lines.map((line) => line.trim().split(/ {2,}/));
    expect(head).to.deep.equal(["NAME", "ADMISSION", "SERVERS", "WANTED", "READY", "AGE", "AUTOPILOT"]);
    expect(row?.slice(0, 5)).to.deep.equal(["cluster", "Open", "2", "3", "True"]);
    expect(row?.at(-1)).to.equal("the desired nodes are servers");
  });

  const permissions: readonly { subject: string; as: object; args: readonly string[]; allowed: boolean }[] = [
    { subject: "a server's bootstrap", as: asServer, args: ["get", "clusterconfigurations"], allowed: true },
    {
      subject: "a server's bootstrap",
      as: asServer,
      args: ["patch", "clusterconfigurations"],
      allowed: false,
    },
    {
      subject: "a server's bootstrap",
      as: asServer,
      args: ["delete", "clusterconfigurations"],
      allowed: false,
    },
    { subject: "node-agent", as: asAgent("n-a"), args: ["patch", "clusterconfigurations"], allowed: false },
  ];
  for (const { subject, as, args, allowed } of permissions) {
    it(`${subject} ${allowed ? "may" : "may not"} ${args.join(" ")}`, async () => {
      const { stdout } = await api.kubectl(["auth", "can-i", ...args], as);
      expect(stdout.trim()).to.equal(allowed ? "yes" : "no");
    });
  }
});
