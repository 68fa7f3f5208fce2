import {
  CLUSTER_CONFIGURATION_DEFAULTS,
  clusterConfigurationObject,
  type HostsReport,
} from "@cluster-os/api";
import { LocalApiError } from "@cluster-os/api/drivers";
import type { ApiServer } from "@cluster-os/tools/api-server";
import { requireKubectlSuccess, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { describeHosts } from "../src/commands/package.ts";
import { directly } from "./real-api.ts";
import { FakeLab, FakeMachine, type } from "./support.ts";

const SITE = { name: "site", nodeLabels: { room: "2" }, packages: ["tree"], script: "echo hunter2" };
const report = (
  state: HostsReport["state"],
  node: HostsReport["nodes"][number]["state"],
  message: string,
): HostsReport => ({
  state,
  nodes: [{ name: "n-a", state: node, message }],
});

describe("cluster-os package, on a real API server", function () {
  this.timeout(180_000);
  let api: ApiServer;
  let reports: HostsReport[] = [];
  const machine = new FakeMachine(1);
  const run = (line: string) => type(`package ${line}`, { lab: new FakeLab(machine) });
  const hosts = async (): Promise<unknown> =>
    JSON.parse((await api.kubectl(["get", "cc", "cluster", "-o", "jsonpath={.spec.hosts}"])).stdout);

  before(async function () {
    const started = await startCluster();
    if ("missing" in started) return this.skip();
    api = started;
    const input = clusterConfigurationObject({ ...CLUSTER_CONFIGURATION_DEFAULTS, hosts: [SITE] });
    requireKubectlSuccess(await api.kubectl(["create", "-f", "-"], { input }));
    const routes = {
      ...(await machine.api()),
      hosts: async () => (reports.length > 1 ? reports.shift() : reports[0]),
      checkPackages: async ({ packages }: { packages: string[] }) => {
        if (packages.includes("gnupolt")) throw new LocalApiError("refused", "no package gnupolt");
        return { changes: packages };
      },
    };
    Object.assign(machine, { kubernetes: directly(api), api: async () => routes });
  });
  after(() => api?.[Symbol.asyncDispose]());

  it("changes nothing for a wrong name", async () => {
    for (const [line, reason] of [
      ["add bc gnupolt", "no package gnupolt"],
      ["add bc=1.0", "without a version"],
      ["add openssh-server-", "name of a Debian package"],
      ["remove bc", "does not list it"],
    ] as const) {
      const { exitCode, stderr } = await run(line);
      expect([exitCode > 0, stderr.includes(reason)], stderr).to.deep.equal([true, true]);
    }
    expect(await hosts()).to.deep.equal([SITE]);
  });

  it("adds, lists and removes packages, shows the progress, and keeps other entries", async () => {
    reports = [report("applying", "Applying", "installing bc"), report("done", "Applied", "applied")];
    expect((await run("add bc g++ bc")).stdout).to.match(/n-a: installing bc\n.*n-a: applied\n.*done\n/);
    expect(await hosts()).to.deep.equal([SITE, { name: "packages", packages: ["bc", "g++"] }]);
    expect((await run("list")).stdout).to.match(/tree +site +room=2\nbc +packages +all\n[^]*n-a +Applied/);
    expect((await run("list -o json")).stdout)
      .to.contain("g++")
      .and.not.contain("hunter2");
    expect((await run("remove bc g++ tree")).exitCode).to.equal(0);
    expect(await hosts()).to.deep.equal([{ ...SITE, packages: [] }]);
  });

  it("fails if the rollout stops, which `status` shows too", async () => {
    reports = [report("stopped", "Failed", "no mirror")];
    const { exitCode, stderr } = await run("add bc");
    expect([exitCode, stderr.includes("the rollout has stopped; n-a: no mirror")], stderr).to.deep.equal([
      1,
      true,
    ]);
    expect(await describeHosts(machine)).to.contain("applied on 0 of 1 node, but not on n-a (Failed)");
  });
});
