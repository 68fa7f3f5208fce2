import { JupyterHub, NAMESPACE, SERVERS_GROUP, SharedFilesystem, SlurmCluster } from "@cluster-os/api";
import { KubeClient, resourceOfDefinition, RESOURCES, type KubeObject } from "@cluster-os/kube";
import { Timeouts } from "@cluster-os/std";
import type { ApiServer } from "@cluster-os/tools/api-server";
import { connectAs, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { describeServices } from "../src/monitoring/overview.ts";
import { ServiceWatch } from "../src/monitoring/service-watch.ts";

const START = "2026-01-01T10:00:00.000000Z";
const OPERATORS = {
  "workspace-operator": SharedFilesystem,
  "slurm-operator": SlurmCluster,
  "jupyterhub-operator": JupyterHub,
};

describe("the state of the services, on a real API server", function () {
  this.timeout(180_000);
  let api: ApiServer;
  before(async () => {
    const started = await startCluster();
    if ("missing" in started) throw new Error(started.missing);
    api = started;
  });
  after(() => api?.[Symbol.asyncDispose]());

  it("becomes unknown after a restart, and while the API or an operator is down", async () => {
    using admin = new KubeClient(await connectAs(api, "admin", "system:masters"));
    using server = new KubeClient(await connectAs(api, "server", SERVERS_GROUP));
    const conditions = [
      { type: "Ready", status: "True", reason: "Fine", message: "", lastTransitionTime: START },
    ];
    for (const [name, definition] of Object.entries(OPERATORS)) {
      const resource = resourceOfDefinition<KubeObject>(definition);
      const metadata = { name: "default" };
      await admin.create(resource, {
        apiVersion: "cluster-os.dev/v1alpha1",
        kind: definition.kind,
        metadata,
      });
      await admin.patch(resource, metadata, { status: { conditions } }, { subresource: "status" });
      await admin.create(RESOURCES.lease, {
        apiVersion: "coordination.k8s.io/v1",
        kind: "Lease",
        metadata: { name, namespace: NAMESPACE },
        spec: { renewTime: START },
      });
    }
    let now = Date.parse(START);
    const watch = new ServiceWatch({
      clock: { now: () => now, wallTime: () => now },
      timeouts: Timeouts.DEFAULT,
    });
    const read = async (kube?: KubeClient) =>
      describeServices(await watch.read(kube, [], new AbortController().signal));
    const clock = { now: () => now, wallTime: () => now };
    const restarted = new ServiceWatch({ clock, timeouts: Timeouts.DEFAULT }, () => now + 1);
    const starting = "unknown since 2026-01-01 10:00 UTC (Starting)";
    expect(describeServices(await restarted.read(server, [], new AbortController().signal))).to.deep.equal({
      storage: starting,
      slurm: starting,
      hub: starting,
    });
    expect(await read(server)).to.include({ slurm: "ready" });
    now += 60_000;
    expect(await read()).to.include({ slurm: "unknown since 2026-01-01 10:00 UTC (ApiDown)" });
    await admin.patch(
      RESOURCES.lease,
      { name: "slurm-operator", namespace: NAMESPACE },
      { spec: { renewTime: "2026-01-01T10:01:00.000000Z" } },
    );
    const unknown = "unknown since 2026-01-01 10:00 UTC (OperatorDown)";
    expect(await read(server)).to.deep.equal({ storage: unknown, slurm: "ready", hub: unknown });
    now += 60_000;
    expect((await read(server)).slurm).to.include("unknown since 2026-01-01 10:01");
  });
});
