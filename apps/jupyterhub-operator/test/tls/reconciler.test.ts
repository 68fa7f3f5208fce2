import { X509Certificate } from "node:crypto";
import {
  FRONT_DOOR_CA_SECRET,
  FRONT_DOOR_KEY,
  FRONT_DOOR_SECRET,
  FrontDoorSpec,
  parseSecretJson,
} from "@cluster-os/api";
import { KubeClient, RESOURCES, type Secret } from "@cluster-os/kube";
import { FakeApiServer } from "@cluster-os/kube/testing";
import { silentLogger } from "@cluster-os/std";
import { systemClock } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { FrontDoorReconciler, type TlsContext } from "../../src/tls/reconciler.ts";

const HUB = {
  apiVersion: "cluster-os.dev/v1alpha1",
  kind: "JupyterHub",
  metadata: { name: "default", uid: "1" },
};

function node(
  index: number,
  { lan = `192.168.1.${index}`, ready = "True", ...jupyter }: Record<string, string> = {},
) {
  const status = {
    index,
    addresses: [
      { type: "Mesh", address: `10.86.0.${index}` },
      ...[lan, "fe80::1%eth0", "203.0.113.9"].map((address) => ({ type: "Underlay", address })),
    ],
    conditions: [{ type: "Ready", status: ready }],
    jupyter: { frontDoor: "Serving", ...jupyter },
  };
  return { metadata: { name: `n-${index}` }, status };
}

describe("the front door's controller on an API server in memory", function () {
  this.timeout(120_000);
  let fake: FakeApiServer;
  let client: KubeClient;
  let hub: object | undefined;
  let nodes: object[];
  let reconciler: FrontDoorReconciler;

  const secret = (name: string) => fake.world.at("secrets").get(`cluster-os/${name}`) as Secret | undefined;
  async function reconcile() {
    await reconciler.reconcile(new AbortController().signal);
    return parseSecretJson(FrontDoorSpec, secret(FRONT_DOOR_SECRET)?.data?.[FRONT_DOOR_KEY]);
  }

  beforeEach(async () => {
    fake = await FakeApiServer.start(Object.values(RESOURCES));
    client = new KubeClient(fake.connection, { timeoutMs: 60_000 });
    [hub, nodes] = [HUB, [node(2), node(1, { mdns: "Announcing" }), { metadata: { name: "plain" } }]];
    reconciler = new FrontDoorReconciler({
      client,
      jupyterHubs: { store: { get: () => hub } },
      clusterNodes: { store: { list: () => nodes } },
      clock: systemClock,
      logger: silentLogger,
    } as unknown as TlsContext);
  });

  afterEach(async () => {
    client[Symbol.dispose]();
    await fake[Symbol.asyncDispose]();
  });

  it("publishes once, and adds the proxy when it exists", async () => {
    const first = await reconcile();
    expect(first?.addressKey).to.have.length(44);
    const written = secret(FRONT_DOOR_SECRET);
    await reconcile();
    expect(secret(FRONT_DOOR_SECRET)).to.deep.equal(written);
    const metadata = { name: "proxy-public", namespace: "jupyterhub" };
    await client.create(RESOURCES.service, {
      apiVersion: "v1",
      kind: "Service",
      metadata,
      spec: { clusterIP: "10.96.0.9" },
    });
    expect(await reconcile()).to.deep.equal({ ...first, backend: { address: "10.96.0.9", port: 80 } });
    expect(reconciler.report?.conditions[1]?.message).to.equal(
      "2 of 2 nodes serve port 443. n-1 announces cluster-os.local",
    );
  });

  it("follows a new address with the same CA, and leaves public addresses out", async () => {
    const before = (await reconcile())!.cluster!;
    nodes = [node(1, { lan: "10.0.0.5" })];
    const after = (await reconcile())!.cluster!;
    expect(after.ca).to.equal(before.ca);
    expect(new X509Certificate(after.certificate).subjectAltName).to.match(
      /127\.0\.0\.1, IP Address:10\.0\.0\.5$/,
    );
  });

  it("lists five announcers, preferring ready nodes that serve", async () => {
    nodes = [
      node(1, { ready: "False" }),
      node(2, { frontDoor: "PortInUse", message: "taken" }),
      ...[8, 7, 6, 5, 4, 3].map((index) => node(index)),
    ];
    expect((await reconcile())?.announcers.map(({ name }) => name)).to.deep.equal([
      "n-3",
      "n-4",
      "n-5",
      "n-6",
      "n-7",
    ]);
    expect(reconciler.report?.conditions[1]).to.include({ status: "True", reason: "Degraded" });
    nodes = nodes.slice(0, 2);
    await reconcile();
    expect(reconciler.report?.conditions[1]).to.include({ status: "False", reason: "NoNodeServing" });
    expect(reconciler.report?.conditions[1]?.message).to.include("n-2: taken");
  });

  it("closes the front doors without a JupyterHub, and keeps the CA for the next one", async () => {
    const ca = (await reconcile())?.cluster?.ca;
    hub = undefined;
    expect(await reconcile()).to.equal(undefined);
    expect(secret(FRONT_DOOR_CA_SECRET)?.immutable).to.equal(true);
    hub = HUB;
    expect((await reconcile())?.cluster?.ca).to.equal(ca);
  });
});
