import { silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { parse } from "yaml";
import type { Context } from "../src/drivers/context.ts";
import type { HttpsRequest } from "../src/drivers/host/host.ts";
import { configureK3sHost } from "../src/drivers/k3s/host-setup.ts";
import { ShutdownPods } from "../src/drivers/repair/shutdown-pods.ts";
import { K3S } from "../src/k3s-settings.ts";
import { renderKubeconfig } from "../src/render/kubeconfig.ts";
import { PATHS } from "../src/settings.ts";
import { FakeCluster } from "./fake-cluster.ts";
import { FakeHost } from "./fake-host.ts";
import { nodeName, placement, realHostFacts, server } from "./fixtures.ts";

const { signal } = new AbortController();
const fakeHost = () => new FakeHost(new FakeCluster(), nodeName(1), server(1).address);

describe("graceful node shutdown and single-process OOM kills with k3s", () => {
  for (const [name, existing, expected] of [
    ["are on for a new node", undefined, "30s"],
    ["stay off for an upgraded node", "failSwapOn: false\n", undefined],
  ] as const) {
    it(`${name}, also after a restart`, async () => {
      const host = Object.assign(fakeHost(), { facts: realHostFacts });
      if (existing) host.files.set(K3S.kubeletDropIn, existing);
      const context = { host, meshInterface: "cos0" } as unknown as Context;
      for (let start = 0; start < 2; start += 1) await configureK3sHost(context, placement(1), signal);
      const settings = parse(host.files.get(K3S.kubeletDropIn) ?? "") as Record<string, unknown>;
      expect(settings["shutdownGracePeriod"]).to.equal(expected);
      expect(settings["singleProcessOOMKill"]).to.equal(existing ? undefined : true);
    });
  }
});

describe("pods that a shutdown stopped", () => {
  const pod = (name: string, status: object) => ({ metadata: { namespace: "lab", name }, status });
  const pages: Record<string, object> = {
    "": {
      metadata: { continue: "second" },
      items: [
        pod("stopped", { message: "Pod was terminated in response to imminent node shutdown." }),
        pod("evicted", { reason: "Evicted", message: "The node was low on resource: memory." }),
      ],
    },
    second: { metadata: {}, items: [pod("rejected", { reason: "NodeShutdown" }), pod("other", {})] },
  };

  it("are deleted from every page, once per interval, and an unavailable API is not an error", async () => {
    const deleted: string[] = [];
    const world = { now: 0, status: 503 };
    const host = Object.assign(fakeHost(), {
      request: ({ method, url }: HttpsRequest) => {
        const { pathname, searchParams } = new URL(url);
        if (method === "DELETE") deleted.push(pathname);
        const body = JSON.stringify(pages[searchParams.get("continue") ?? ""]);
        return Promise.resolve({ status: world.status, body });
      },
    });
    const access = { url: "https://api.invalid", ca: "ca", certificatePem: "certificate", keyPem: "key" };
    host.files.set(PATHS.adminKubeconfig, renderKubeconfig(access));
    const clock = { now: () => world.now, wallTime: () => 0 };
    const pods = new ShutdownPods({ host, clock, logger: silentLogger });
    await pods.reconcile(signal);
    Object.assign(world, { now: 300_000, status: 200 });
    await pods.reconcile(signal);
    await pods.reconcile(signal);
    expect(deleted).to.deep.equal(
      ["stopped", "rejected"].map((name) => `/api/v1/namespaces/lab/pods/${name}`),
    );
  });
});
