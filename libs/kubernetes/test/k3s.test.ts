import { expect } from "chai";
import { parse } from "yaml";
import { K3S, K3S_SERVER_LABELS } from "../src/k3s-settings.ts";
import { API_URL, PATHS } from "../src/settings.ts";
import { describeDistribution } from "./distribution.contract.ts";
import type { FakeK3sHost } from "./fake-k3s-host.ts";
import { certificateExpiring, nodeName, placement, server } from "./fixtures.ts";
import { expectGolden } from "./golden.ts";
import { discardHosts, failureOf, setUp } from "./k3s-hosts.ts";

const { signal } = new AbortController();

after(discardHosts);

describeDistribution("k3s on hosts with a fake k3s", () => {
  const { cluster, host, on } = setUp([1, 2, 3, 4]);
  return Promise.resolve({
    node: on,
    placement,
    kill: async (index: number) => {
      host(index).discard();
      cluster.hosts.delete(server(index).address);
    },
  });
});

describe("the steps of the k3s driver", () => {
  /** Returns the driver's steps on one host during `operation`, as text. */
  async function traceOf(node: FakeK3sHost, operation: () => Promise<unknown>): Promise<string> {
    node.trace.length = 0;
    await operation();
    return `${node.trace.join("\n")}\n`;
  }

  it("match the golden traces for every operation", async () => {
    const { cluster, host, on } = setUp([1, 2, 4]);
    expectGolden("steps/k3s-init.txt", await traceOf(host(1), () => on(1).initServer(placement(1), signal)));
    const join2 = { ...placement(2, [1]), credentials: await on(1).credentials("server", signal) };
    expectGolden("steps/k3s-join-server.txt", await traceOf(host(2), () => on(2).joinServer(join2, signal)));
    const join4 = { ...placement(4, [1, 2]), credentials: await on(1).credentials("worker", signal) };
    expectGolden("steps/k3s-join-worker.txt", await traceOf(host(4), () => on(4).joinWorker(join4, signal)));
    const promote4 = { ...placement(4, [1, 2]), credentials: await on(1).credentials("server", signal) };
    expectGolden("steps/k3s-promote.txt", await traceOf(host(4), () => on(4).promote(promote4, signal)));
    expectGolden("steps/k3s-demote.txt", await traceOf(host(4), () => on(4).demote(signal)));
    cluster.pods.set(nodeName(4), ["default/web"]);
    expectGolden(
      "steps/k3s-remove.txt",
      await traceOf(host(1), () => on(1).removeMember(nodeName(4), signal)),
    );
    expect(cluster.pods.get(nodeName(4))).to.deep.equal([]);
    expectGolden(
      "steps/k3s-resume.txt",
      await traceOf(host(2), () => on(2).resume(placement(2, [1, 2]), signal)),
    );
    await host(2).writeFile(K3S.version, "v1.35.4+k3s1\n", 0o644);
    expect((await on(2).versions()).kubelet).to.equal(host(2).release);
    expectGolden(
      "steps/k3s-upgrade.txt",
      await traceOf(host(2), () => on(2).upgrade("control-plane", signal)),
    );
    expect(await traceOf(host(2), () => on(2).upgrade("kubelet", signal))).to.equal("\n");
    expectGolden("steps/k3s-halt.txt", await traceOf(host(2), () => on(2).halt(signal)));
    expectGolden(
      "steps/k3s-withdraw.txt",
      await traceOf(host(2), () => on(2).withdraw([server(1), server(2)], signal)),
    );
    expectGolden("steps/k3s-reset.txt", await traceOf(host(2), () => on(2).reset(signal)));
    expect((await on(2).versions()).kubelet).to.equal(undefined);
  });

  it("put no secret on a command line or in a file that other users can read", async () => {
    const { host, on } = setUp([1, 2, 4]);
    await on(1).initServer(placement(1), signal);
    const credentials = await on(1).credentials("server", signal);
    await on(2).joinServer({ ...placement(2, [1]), credentials }, signal);
    const worker = await on(1).credentials("worker", signal);
    await on(4).joinWorker({ ...placement(4, [1, 2]), credentials: worker }, signal);
    const secrets = [credentials, worker].flatMap(
      ({ distribution: _, role: __, caCertificate: ___, ...rest }) => Object.values<string>(rest),
    );
    expect(secrets).to.have.length(3);
    for (const node of [host(1), host(2), host(4)]) {
      for (const { file, args } of node.commands)
        for (const secret of secrets) expect([file, ...args].join(" ")).to.not.include(secret);
      expect(await node.readFile(K3S.config)).to.not.match(new RegExp(secrets.join("|")));
    }
    for (const path of [K3S.serverToken, K3S.agentToken]) expect(host(2).modeOf(path), path).to.equal(0o600);
    expect(host(4).modeOf(K3S.joinToken)).to.equal(0o600);
    for (const index of [2, 4]) expect(host(index).modeOf(K3S.tokens)).to.equal(0o700);
    expect(host(1).modeOf(PATHS.adminKubeconfig)).to.equal(0o600);
  });

  it("leave no server state on a demoted node", async () => {
    const { cluster, host, on } = setUp([1, 2]);
    await on(1).initServer(placement(1), signal);
    const credentials = await on(1).credentials("server", signal);
    await on(2).joinServer({ ...placement(2, [1]), credentials }, signal);
    expect([...(cluster.labels.get(nodeName(2)) ?? [])]).to.have.members([...K3S_SERVER_LABELS]);
    await on(2).demote(signal);
    for (const path of [K3S.serverToken, K3S.agentToken, K3S.kubeconfig, PATHS.adminKubeconfig])
      expect(await host(2).readFile(path), path).to.equal(undefined);
    expect(await host(2).list(K3S.server)).to.deep.equal([]);
    expect(cluster.labels.get(nodeName(2))).to.deep.equal(new Set());
    expect([...host(2).active].filter((unit) => unit.startsWith("k3s"))).to.deep.equal(["k3s-agent.service"]);
  });

  it("initialize a cluster only once, even if a server loses its data", async () => {
    const { host, on } = setUp([1]);
    await on(1).initServer(placement(1), signal);
    const config = parse((await host(1).readFile(K3S.config)) ?? "") as Record<string, unknown>;
    expect(config).to.include({ server: API_URL }).and.not.have.property("cluster-init");
    await on(1).resume(placement(1, [1]), signal);
    expect(await host(1).readFile(K3S.config)).to.not.include("cluster-init");
  });

  it("keep the image archives during a reset", async () => {
    const { host, on } = setUp([1]);
    await host(1).writeFile(`${K3S.images}/kube.tar`, "layers", 0o644);
    await on(1).initServer(placement(1), signal);
    await on(1).reset(signal);
    expect(await host(1).list(K3S.agent)).to.deep.equal(["images"]);
    expect(await host(1).list("/etc/rancher/k3s")).to.deep.equal([]);
  });

  it("point the administrator's kubeconfig at the balancer", async () => {
    const { host, on } = setUp([1]);
    await on(1).initServer(placement(1), signal);
    expect(await host(1).readFile(K3S.kubeconfig)).to.include("https://10.86.0.1:6443");
    const adopted = (await host(1).readFile(on(1).adminKubeconfig())) ?? "";
    expect(adopted).to.include(`server: ${API_URL}`).and.not.include("10.86.0.1");
  });
});

describe("a failure of k3s", () => {
  it("names the unit's log, and leaves nothing running", async () => {
    const { host, on } = setUp([1, 2]);
    await on(1).initServer(placement(1), signal);
    const credentials = await on(1).credentials("server", signal);
    host(2).patience = 0;
    const wrong = { ...credentials, serverToken: "0".repeat(64) } as typeof credentials;
    const failure = await failureOf(on(2).joinServer({ ...placement(2, [1]), credentials: wrong }, signal));
    expect(failure.message).to.include('see "journalctl -u k3s.service"');
    expect(host(2).journal).to.include("not authorized");
    expect([...host(2).active, ...host(2).activating]).not.to.include("k3s.service");
  });
});

describe("a kubeconfig of k3s", () => {
  it("is signed by the cluster, and its signing request is deleted afterwards", async () => {
    const { cluster, host, on } = setUp([1]);
    await on(1).initServer(placement(1), signal);
    const path = "/var/lib/cluster-os/kubernetes/bootstrap.conf";
    await on(1).issueKubeconfig(
      { commonName: "cluster-os:server", organizations: ["cluster-os:servers"], validityHours: 24, path },
      signal,
    );
    expect(host(1).modeOf(path)).to.equal(0o600);
    const { clusters, users } = parse((await host(1).readFile(path)) ?? "") as {
      clusters: { cluster: { server: string } }[];
      users: { user: Record<string, string> }[];
    };
    expect(clusters[0]?.cluster.server).to.equal(API_URL);
    const certificate = users[0]?.user["client-certificate-data"] ?? "";
    expect(Buffer.from(certificate, "base64").toString()).to.equal("certificate");
    const left = [...cluster.objects.keys()].filter((key) => /certificatesigningrequests\/[^/]+$/.test(key));
    expect(left).to.deep.equal([]);
  });
});

describe("certificates of k3s", () => {
  it("are renewed by a restart within k3s's 120-day window, on servers and workers", async () => {
    const { host, on } = setUp([1, 2]);
    await on(1).initServer(placement(1), signal);
    const credentials = await on(1).credentials("worker", signal);
    await on(2).joinWorker({ ...placement(2, [1]), credentials }, signal);
    for (const [index, file] of [
      [1, `${K3S.server}/tls/serving-kube-apiserver.crt`],
      [2, `${K3S.agent}/client-kubelet.crt`],
    ] as const) {
      expect(await on(index).certificates()).to.equal("current");
      await host(index).writeFile(file, certificateExpiring("2027-03-01"), 0o600);
      expect(await on(index).certificates()).to.equal("due");
      await on(index).renewCertificates(signal);
      expect(await on(index).certificates()).to.equal("current");
      expect((await on(index).status(signal)).apiReady).to.equal(true);
    }
  });
});
