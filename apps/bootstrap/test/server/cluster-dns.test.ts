import { KubeClient, RESOURCES } from "@cluster-os/kube";
import { FakeApiServer } from "@cluster-os/kube/testing";
import { seededRng, silentLogger, Timeouts } from "@cluster-os/std";
import { systemClock } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { ClusterDns } from "../../src/server/cluster-dns.ts";
import { ServerWatches } from "../../src/server/watches.ts";

const COREDNS = { namespace: "kube-system", name: "coredns" };
const POD = { namespace: "kube-system", name: "coredns-1" };
const addressPlan = { mesh: "10.86.0.0/16", services: "10.87.0.0/16", pods: "10.112.0.0/12" };

describe("the cluster's DNS", () => {
  let fake: FakeApiServer;
  let kube: KubeClient;
  let nameservers: Record<string, string[]>;
  let servers: ClusterDns[];
  let now: number;

  const open = (self: string) =>
    new ClusterDns({
      kube,
      watches: new ServerWatches({ clock: systemClock, rng: seededRng(1), logger: silentLogger }),
      revision: () => [],
      self,
      addressPlan,
      nameservers: () => Promise.resolve(nameservers[self] ?? []),
      servers: () => ["n-a", "n-b"],
      nodes: () => [{ nodeName: "n-a", address: "10.86.0.1" }],
      timeouts: Timeouts.DEFAULT,
      logger: silentLogger,
    });
  const settle = async () => {
    for (let pass = 0; pass < 3; pass += 1) {
      now += 10_000;
      for (const [index, server] of servers.entries()) await server.round(now, index === 0);
    }
    return (await kube.get(RESOURCES.configMap, COREDNS)).data?.["Corefile"];
  };
  const versions = async () =>
    [...(await kube.list(RESOURCES.configMap)).items, await kube.get(RESOURCES.pod, POD)].map(
      ({ metadata }) => metadata.resourceVersion,
    );

  beforeEach(async () => {
    fake = await FakeApiServer.start(Object.values(RESOURCES));
    kube = new KubeClient(fake.connection);
    const data = { Corefile: ".:53 {\n    errors\n    reload\n}\n" };
    await kube.create(RESOURCES.configMap, { apiVersion: "v1", kind: "ConfigMap", metadata: COREDNS, data });
    const metadata = { ...POD, labels: { "k8s-app": "kube-dns" } };
    await kube.create(RESOURCES.pod, { apiVersion: "v1", kind: "Pod", metadata });
    nameservers = {};
    servers = [open("n-a"), open("n-b")];
    now = 0;
  });
  afterEach(async () => {
    kube[Symbol.dispose]();
    await fake[Symbol.asyncDispose]();
  });

  it("follows the servers' name servers, and notifies its pods of each change", async () => {
    const annotations = async () => (await kube.get(RESOURCES.pod, POD)).metadata.annotations;
    expect(await settle())
      .to.include("10.86.0.1 n-a ")
      .and.not.include("forward");
    const first = await annotations();
    nameservers = { "n-b": ["2001:db8::1", "192.168.1.1"] };
    expect(await settle()).to.include("forward . 192.168.1.1 {");
    expect(await annotations()).to.not.deep.equal(first);
    nameservers = { "n-a": ["192.168.1.2", "10.87.0.10"], "n-b": ["192.168.1.2", "192.168.1.3"] };
    expect(await settle()).to.include("forward . 192.168.1.2 192.168.1.3 {");
  });

  it("is not written after a restart or by another leader", async () => {
    nameservers = { "n-a": ["192.168.1.1"], "n-b": ["192.168.1.2"] };
    await settle();
    const before = await versions();
    servers = [open("n-b"), open("n-a")];
    await settle();
    expect(await versions()).to.deep.equal(before);
  });
});
