import { mkdtemp, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SERVERS_GROUP, serverUser, settingsOfFile } from "@cluster-os/api";
import type { ClusterConfigFile } from "@cluster-os/config";
import { KubeClient } from "@cluster-os/kube";
import { silentLogger } from "@cluster-os/std";
import type { ApiServer } from "@cluster-os/tools/api-server";
import { connectAs, requireKubectlSuccess, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { ClusterSettings } from "../../src/cluster-settings.ts";
import { loadCredentials } from "../../src/monitoring/alerts/credentials.ts";
import { ConfigurationObject } from "../../src/server/cluster-configuration.ts";
import { CLUSTER_CONFIGURATIONS } from "../../src/server/kube.ts";

const NOW = 1_700_000_000_000;
const plan = {
  action: { kind: "none" },
  reason: "the control plane needs no changes",
  wanted: 3,
  isSettled: true,
} as const;
const autopilot = { epoch: 0, servers: [], plan, healthyVoters: 3, isLeader: true, pause: undefined, at: 0 };

/** The servers have only the RBAC permissions that a cluster grants them. */
describe("two servers and the ClusterConfiguration on a real API server", function () {
  this.timeout(180_000);
  let directory: string;
  let api: ApiServer;
  before(async function () {
    directory = await mkdtemp(join(tmpdir(), "cluster-configuration-"));
    const started = await startCluster();
    if ("missing" in started) {
      console.log(`      skipped: ${started.missing}`);
      return this.skip();
    }
    api = started;
  });
  after(async () => {
    await api?.[Symbol.asyncDispose]();
    await rm(directory, { recursive: true });
  });

  it("both get the same credentials for alerts, and keep them for a start without the API", async () => {
    requireKubectlSuccess(
      await api.kubectl([
        "create",
        "secret",
        "generic",
        "alerts",
        "--namespace=cluster-os",
        "--from-literal=smtpPassword=ä",
      ]),
    );
    using kube = new KubeClient(await connectAs(api, serverUser("n-a"), SERVERS_GROUP));
    const load = (client: KubeClient | undefined, file: string, signal = new AbortController().signal) =>
      loadCredentials(client, join(directory, file), signal);
    expect(await load(undefined, "a")).to.equal(undefined);
    const [first, second] = await Promise.all([load(kube, "a"), load(kube, "b")]);
    expect(first)
      .to.deep.equal(second)
      .and.deep.include({ secret: { smtpPassword: "ä" } });
    expect(await load(undefined, "a")).to.deep.equal(first);
    expect(await load(kube, "a", AbortSignal.abort())).to.deep.equal(first);
    expect((await stat(join(directory, "a"))).mode & 0o777).to.equal(0o600);
  });

  it("the first server creates it, an administrator's edit applies to both, and an unchanged status is not written", async () => {
    const server = async (name: string, file: ClusterConfigFile) => {
      const kube = new KubeClient(await connectAs(api, serverUser(name), SERVERS_GROUP));
      const path = join(directory, name);
      const settings = await ClusterSettings.open({ path, seed: settingsOfFile(file), logger: silentLogger });
      return { kube, settings, object: new ConfigurationObject({ kube, settings, logger: silentLogger }) };
    };
    const first = await server("n-a", { admission: "approve" });
    const second = await server("n-b", { admission: "open" });
    using _a = first.kube;
    using _b = second.kube;
    const reconcile = async ({ object }: typeof first): Promise<void> => {
      await object.read();
      await object.reconcile(autopilot, NOW);
    };
    await reconcile(first);
    await reconcile(second);
    expect([first, second].map(({ settings }) => settings.isOpen)).to.deep.equal([false, false]);

    const patch = JSON.stringify({ spec: { admission: { mode: "Open" }, servers: { maximum: 1 } } });
    requireKubectlSuccess(
      await api.kubectl(["patch", "clusterconfiguration", "cluster", "--type=merge", `--patch=${patch}`]),
    );
    for (const one of [first, second]) await reconcile(one);
    expect([first, second].map(({ settings }) => settings.isOpen)).to.deep.equal([true, true]);

    const before = await first.kube.get(CLUSTER_CONFIGURATIONS, { name: "cluster" });
    expect(before.status).to.deep.include({ observedGeneration: 2, servers: { wanted: 3, answering: 3 } });
    expect(before.status?.conditions?.map(({ type, status }) => `${type} ${status}`)).to.have.members([
      "Ready True",
      "ServersSettled True",
    ]);
    await reconcile(first);
    expect(await first.kube.get(CLUSTER_CONFIGURATIONS, { name: "cluster" })).to.deep.equal(before);
  });
});
