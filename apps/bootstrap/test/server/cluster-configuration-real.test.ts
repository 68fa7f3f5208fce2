import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SERVERS_GROUP, serverUser, settingsOfFile, type ClusterConfigFile } from "@cluster-os/api";
import { KubeClient } from "@cluster-os/kube";
import { silentLogger } from "@cluster-os/std";
import type { ApiServer } from "@cluster-os/tools/api-server";
import { connectAs, done, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { ClusterSettings } from "../../src/cluster-settings.ts";
import { ConfigurationObject } from "../../src/server/cluster-configuration.ts";
import { CLUSTER_CONFIGURATIONS } from "../../src/server/kube.ts";

const NOW = 1_700_000_000_000;
const plan = {
  action: { kind: "none" },
  reason: "the control plane needs no changes",
  wanted: 3,
  isSettled: true,
} as const;
const autopilot = { epoch: 0, servers: [], plan, answering: 3, isLeader: true, pause: undefined, at: 0 };

/** Their rights are those that a cluster gives them, and no more. */
describe("two servers and the ClusterConfiguration on a real API server", function () {
  this.timeout(180_000);
  let folder: string;
  let api: ApiServer;
  before(async function () {
    folder = await mkdtemp(join(tmpdir(), "cluster-configuration-"));
    const started = await startCluster();
    if ("missing" in started) {
      console.log(`      skipped: ${started.missing}`);
      return this.skip();
    }
    api = started;
  });
  after(async () => {
    await api?.[Symbol.asyncDispose]();
    await rm(folder, { recursive: true });
  });

  it("the first makes it, a person's word counts for both, and what is as it was is not written", async () => {
    const server = async (name: string, file: ClusterConfigFile) => {
      const kube = new KubeClient(await connectAs(api, serverUser(name), SERVERS_GROUP));
      const path = join(folder, name);
      const settings = await ClusterSettings.open({ path, seed: settingsOfFile(file), logger: silentLogger });
      return { kube, settings, object: new ConfigurationObject({ kube, settings, logger: silentLogger }) };
    };
    const first = await server("n-a", { admission: "approve" });
    const second = await server("n-b", { admission: "open" });
    using _a = first.kube;
    using _b = second.kube;
    const round = async ({ object }: typeof first): Promise<void> => {
      await object.read();
      await object.keep(autopilot, NOW);
    };
    await round(first);
    await round(second);
    expect([first, second].map(({ settings }) => settings.isOpen)).to.deep.equal([false, false]);

    const patch = JSON.stringify({ spec: { admission: { mode: "Open" }, servers: { maximum: 1 } } });
    done(await api.kubectl(["patch", "clusterconfiguration", "cluster", "--type=merge", `--patch=${patch}`]));
    for (const one of [first, second]) await round(one);
    expect([first, second].map(({ settings }) => settings.isOpen)).to.deep.equal([true, true]);

    const before = await first.kube.get(CLUSTER_CONFIGURATIONS, { name: "cluster" });
    expect(before.status).to.deep.include({ observedGeneration: 2, servers: { wanted: 3, answering: 3 } });
    expect(before.status?.conditions?.map(({ type, status }) => `${type} ${status}`)).to.have.members([
      "Ready True",
      "ServersSettled True",
    ]);
    await round(first);
    expect(await first.kube.get(CLUSTER_CONFIGURATIONS, { name: "cluster" })).to.deep.equal(before);
  });
});
