import { seededRng, silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { kubeadmDistribution } from "../src/drivers/index.ts";
import type { Distribution } from "../src/index.ts";
import { PATHS, RUN_DIRECTORY } from "../src/settings.ts";
import { describeDistribution } from "./distribution.contract.ts";
import { FakeCluster } from "./fake-cluster.ts";
import { FakeHost } from "./fake-host.ts";
import { certificateExpiring, NEW_CERTIFICATE, nodeName, NOW, placement, server } from "./fixtures.ts";
import { expectGolden } from "./golden.ts";

const { signal } = new AbortController();
const clock = { now: () => 0, wallTime: () => NOW };

interface SetUp {
  readonly cluster: FakeCluster;
  readonly host: (index: number) => FakeHost;
  readonly on: (index: number) => Distribution;
  /** Returns a new driver, as after a restart of bootstrap. It knows only what is on disk. */
  readonly restarted: (index: number) => Distribution;
}

function setUp(indexes: readonly number[]): SetUp {
  const cluster = new FakeCluster();
  const hosts = new Map(
    indexes.map((index) => [index, new FakeHost(cluster, nodeName(index), server(index).address)]),
  );
  const host = (index: number): FakeHost => hosts.get(index) as FakeHost;
  const restarted = (index: number): Distribution =>
    kubeadmDistribution({
      host: host(index),
      clock,
      rng: seededRng(index),
      logger: silentLogger,
      meshInterface: "cos0",
    });
  const distributions = new Map(indexes.map((index) => [index, restarted(index)]));
  return { cluster, host, restarted, on: (index) => distributions.get(index) as Distribution };
}

describeDistribution("kubeadm on fake hosts", () => {
  const { cluster, host, on } = setUp([1, 2, 3, 4]);
  return Promise.resolve({
    node: on,
    placement,
    kill: async (index: number) => {
      host(index).active.clear();
      host(index).files.clear();
      cluster.hosts.delete(server(index).address);
    },
  });
});

describe("the steps of the kubeadm driver", () => {
  /** Returns the driver's steps on one host during `operation`, as text. */
  async function traceOf(node: FakeHost, operation: () => Promise<unknown>): Promise<string> {
    node.trace.length = 0;
    await operation();
    return `${node.trace.join("\n")}\n`;
  }

  it("match the golden traces for every operation", async () => {
    const { cluster, host, on, restarted } = setUp([1, 2, 4]);
    expectGolden("steps/init.txt", await traceOf(host(1), () => on(1).initServer(placement(1), signal)));
    const mint = (): Promise<string> => traceOf(host(1), () => on(1).credentials("server", signal));
    expectGolden("steps/credentials.txt", await mint());
    const server1 = await on(1).credentials("server", signal);
    const join2 = { ...placement(2, [1]), credentials: server1 };
    expectGolden("steps/join-server.txt", await traceOf(host(2), () => on(2).joinServer(join2, signal)));
    const join4 = { ...placement(4, [1, 2]), credentials: await on(1).credentials("worker", signal) };
    expectGolden("steps/join-worker.txt", await traceOf(host(4), () => on(4).joinWorker(join4, signal)));
    const promote4 = { ...placement(4, [1, 2]), credentials: await on(1).credentials("server", signal) };
    expectGolden("steps/promote.txt", await traceOf(host(4), () => on(4).promote(promote4, signal)));
    expectGolden("steps/demote.txt", await traceOf(host(4), () => on(4).demote(signal)));
    cluster.pods.set(nodeName(4), ["default/web", `kube-system/etcd-${nodeName(4)}`]);
    expectGolden("steps/remove.txt", await traceOf(host(1), () => on(1).removeMember(nodeName(4), signal)));
    expect(cluster.pods.get(nodeName(4))).to.deep.equal([]);
    expectGolden(
      "steps/resume.txt",
      await traceOf(host(2), () => restarted(2).resume(placement(2, [1, 2]), signal)),
    );
    expectGolden("steps/halt.txt", await traceOf(host(2), () => on(2).halt(signal)));
    expectGolden(
      "steps/withdraw.txt",
      await traceOf(host(2), () => on(2).withdraw([server(1), server(2)], signal)),
    );
    expectGolden("steps/reset.txt", await traceOf(host(2), () => on(2).reset(signal)));
  });

  it("rewrite nothing on resume, even after the server list has changed", async () => {
    const { host, on, restarted } = setUp([1]);
    await on(1).initServer(placement(1), signal);
    await on(1).setServers(placement(1, [1, 2]));
    const trace = await traceOf(host(1), () => restarted(1).resume(placement(1, [1, 2]), signal));
    expect(trace).to.not.include("write");
    expect(trace).to.not.include("restart").and.not.include("reload");
  });

  for (const [what, serves, option] of [
    ["disable etcd's corruption check if no other member is serving, as after a power cut", false, "false"],
    ["enable etcd's corruption check if another member is serving", true, "true"],
  ] as const)
    it(what, async () => {
      const { cluster, host, on, restarted } = setUp([1, 2]);
      await on(1).initServer(placement(1), signal);
      const credentials = await on(1).credentials("server", signal);
      await on(2).joinServer({ ...placement(2, [1, 2]), credentials }, signal);
      const manifest = (check: string): string =>
        `    - --feature-gates=InitialCorruptCheck=${check}\n    - --name=n\n`;
      const path = `${PATHS.manifests}/etcd.yaml`;
      host(1).files.set(path, manifest(serves ? "false" : "true"));
      host(1).active.delete("kubelet.service");
      await restarted(1).resume(placement(1, [1, 2]), signal);
      expect(host(1).files.get(path), "while it runs").to.equal(manifest(serves ? "false" : "true"));
      host(1).crashed.add("etcd");
      if (!serves) cluster.hosts.delete(server(2).address);
      await restarted(1).resume(placement(1, [1, 2]), signal);
      expect(host(1).files.get(path), "while the kubelet runs").to.equal(manifest(serves ? "false" : "true"));
      host(1).active.delete("kubelet.service");
      await restarted(1).resume(placement(1, [1, 2]), signal);
      expect(host(1).files.get(path)).to.equal(manifest(option));
    });

  it("kill the control plane if the kubelet does not stop it", async () => {
    const { host, on } = setUp([1]);
    await on(1).initServer(placement(1), signal);
    host(1).patience = 0.001;
    host(1).orphans.add("etcd").add("kube-apiserver");
    host(1).trace.length = 0;
    await on(1).setAside(signal);
    expect(host(1).killed).to.deep.equal(["etcd", "kube-apiserver"]);
    expect(host(1).trace.find((step) => /restart|kill/.test(step))).to.equal(
      "run systemctl restart kubelet.service",
    );
  });

  it("are empty if nothing has changed", async () => {
    const { host, on } = setUp([1]);
    await on(1).prepare(signal);
    await on(1).setServers(placement(1, [1, 2]));
    const again = async (): Promise<void> => {
      await on(1).prepare(signal);
      await on(1).setServers(placement(1, [2, 1]));
    };
    expect(await traceOf(host(1), again)).to.equal("\n");
  });

  it("retry a failed HAProxy reload, even after a restart of bootstrap", async () => {
    const { host, on, restarted } = setUp([1]);
    await on(1).setServers(placement(1, [1]));
    host(1).failing.push("systemctl reload-or-restart");
    await failureOf(on(1).setServers(placement(1, [1, 2])));
    host(1).failing.pop();
    const trace = await traceOf(host(1), () => restarted(1).setServers(placement(1, [1, 2])));
    expect(trace).to.include("run systemctl reload-or-restart cluster-os-balancer.service\n");
  });

  it("put no secret on a command line, in a leftover file or in a file that other users can read", async () => {
    const { host, on } = setUp([1, 2, 4]);
    await on(1).initServer(placement(1), signal);
    const credentials = await on(1).credentials("server", signal);
    await on(2).joinServer({ ...placement(2, [1]), credentials }, signal);
    const worker = await on(1).credentials("worker", signal);
    await on(4).joinWorker({ ...placement(4, [1, 2]), credentials: worker }, signal);
    const secrets = [credentials, worker].flatMap(
      ({ distribution: _, role: __, caCertificate: ___, ...secret }) => Object.values<string>(secret),
    );
    expect(secrets).to.have.length(4);
    for (const node of [host(1), host(2), host(4)]) {
      for (const { file, args } of node.commands) {
        for (const secret of secrets) expect([file, ...args].join(" ")).to.not.include(secret);
      }
      for (const [path, content] of node.files) {
        expect(path.startsWith(RUN_DIRECTORY), path).to.equal(false);
        if (secrets.some((secret) => content.includes(secret))) {
          expect(path).to.equal(PATHS.secretsEncryption);
          expect(node.modes.get(path)).to.equal(0o600);
        }
      }
      for (const [path, mode] of node.modes)
        if (path.startsWith(RUN_DIRECTORY)) expect(mode, path).to.equal(0o600);
    }
  });

  it("remove other CNI configurations before the kubelet starts", async () => {
    const { host, on } = setUp([1]);
    host(1).files.set("/etc/cni/net.d/87-podman.conflist", "{}");
    await on(1).initServer(placement(1), signal);
    expect(await host(1).list(PATHS.cniDirectory)).to.deep.equal(["10-cluster-os.conflist"]);
  });
});

describe("a failure of kubeadm", () => {
  it("names the operation, kubeadm's error and the log", async () => {
    const { host, on } = setUp([1]);
    host(1).failing.push("kubeadm init --config");
    const failure = await failureOf(on(1).initServer(placement(1), signal));
    expect(failure.message).to.equal(
      "kubeadm failed (1) at init: error: it broke (full log: /var/log/cluster-os/kubeadm-init.log)",
    );
  });

  it("reports the failed preflight checks of the last run only", async () => {
    const { host, on } = setUp([1]);
    const checks = (...found: readonly string[]): string =>
      [
        "[preflight] Running pre-flight checks",
        "[preflight] Some fatal errors occurred:",
        ...found.map((one) => `\t[ERROR ${one}`),
        "[preflight] If you know what you are doing, you can make a check non-fatal with ...",
        "error execution phase preflight: preflight checks failed",
        "",
      ].join("\n");
    host(1).failureOutput = checks("Port-6443]: in use") + checks("Mem]: too little", "Swap]: on");
    host(1).failing.push("kubeadm init --config");
    const failure = await failureOf(on(1).initServer(placement(1), signal));
    expect(failure.message).to.include("at init: [ERROR Mem]: too little; [ERROR Swap]: on (full log");
    host(1).failureOutput = checks("Mem]: too little") + "error execution phase preflight: unable to query\n";
    const later = await failureOf(on(1).initServer(placement(1), signal));
    expect(later.message).to.include("at init: error execution phase preflight: unable to query (full log");
  });

  it("removes the failed join's learner from etcd", async () => {
    const { cluster, host, on } = setUp([1, 2]);
    await on(1).initServer(placement(1), signal);
    host(2).failing.push("kubeadm init phase etcd");
    const credentials = await on(1).credentials("server", signal);
    await failureOf(on(2).joinServer({ ...placement(2, [1]), credentials }, signal));
    expect(cluster.members.map(({ name }) => name)).to.deep.equal([nodeName(1)]);
  });

  it("does not occur if etcd briefly rejects a new member because a voter has just returned", async () => {
    const { cluster, on } = setUp([1, 2]);
    await on(1).initServer(placement(1), signal);
    const credentials = await on(1).credentials("server", signal);
    const handle = cluster.handle.bind(cluster);
    let rejections = 2;
    cluster.handle = (from, request) => {
      if (!request.url.endsWith("/v3/cluster/member/add") || rejections === 0) return handle(from, request);
      rejections -= 1;
      return { status: 503, body: '{"code":14,"message":"etcdserver: unhealthy cluster"}' };
    };
    await on(2).joinServer({ ...placement(2, [1]), credentials }, signal);
    expect(rejections).to.equal(0);
    expect(cluster.members.map(({ name }) => name)).to.deep.equal([nodeName(1), nodeName(2)]);
  });

  it("does not occur if the API is slow after the node has become a voter", async () => {
    const { cluster, on } = setUp([1, 2]);
    await on(1).initServer(placement(1), signal);
    const credentials = await on(1).credentials("server", signal);
    const handle = cluster.handle.bind(cluster);
    let timeouts = 1;
    cluster.handle = (from, request) => {
      const isLabels = request.method === "PATCH" && request.url.endsWith(`/nodes/${nodeName(2)}`);
      if (isLabels && timeouts > 0) {
        timeouts -= 1;
        throw new Error("got no response");
      }
      return handle(from, request);
    };
    await on(2).joinServer({ ...placement(2, [1]), credentials }, signal);
    expect(timeouts).to.equal(0);
    expect(cluster.members.map(({ name }) => name)).to.deep.equal([nodeName(1), nodeName(2)]);
  });

  it("after the promotion preserves the quorum: the member is withdrawn before the reset", async () => {
    const { cluster, on } = setUp([1, 2]);
    await on(1).initServer(placement(1), signal);
    const credentials = await on(1).credentials("server", signal);
    const interruption = new AbortController();
    const handle = cluster.handle.bind(cluster);
    cluster.handle = (from, request) => {
      if (request.method === "PATCH" && request.url.endsWith(`/nodes/${nodeName(2)}`)) interruption.abort();
      return handle(from, request);
    };
    await failureOf(on(2).joinServer({ ...placement(2, [1]), credentials }, interruption.signal));
    cluster.handle = handle;
    expect(cluster.members.map(({ name }) => name)).to.deep.equal([nodeName(1), nodeName(2)]);
    await on(2).withdraw([server(1), server(2)], signal);
    await on(2).reset(signal);
    expect(cluster.members.map(({ name }) => name)).to.deep.equal([nodeName(1)]);
  });

  it("does not stop a reset from wiping the node", async () => {
    const { host, on } = setUp([1]);
    await on(1).initServer(placement(1), signal);
    host(1).failing.push("kubeadm reset");
    await on(1).reset(signal);
    expect((await on(1).status(signal)).kind).to.equal("none");
  });
});

describe("an error", () => {
  it("for a node that is still an etcd member from an earlier installation explains the fix", async () => {
    const { cluster, on } = setUp([1, 2]);
    await on(1).initServer(placement(1), signal);
    cluster.members.push({
      ID: "77",
      name: nodeName(2),
      peerURLs: ["https://10.86.0.2:2380"],
      clientURLs: [],
    });
    const credentials = await on(1).credentials("server", signal);
    const failure = await failureOf(on(2).joinServer({ ...placement(2, [1]), credentials }, signal));
    expect(failure.message).to.include("it has to be removed first");
  });

  it("for a reset with a remaining mount names the mount", async () => {
    const { host, on } = setUp([1]);
    host(1).files.set(
      "/proc/self/mountinfo",
      "31 30 0:40 / /var/lib/kubelet/pods/a/volumes/v rw - nfs h:/x rw\n",
    );
    const failure = await failureOf(on(1).reset(signal));
    expect(failure.message).to.include("/var/lib/kubelet/pods/a/volumes/v is still mounted");
  });

  it("is thrown for credentials on a node that is not a server", async () => {
    const { on } = setUp([1]);
    expect((await failureOf(on(1).credentials("worker", signal))).message).to.include("not a server");
  });

  it("from systemd names the unit's log", async () => {
    const { host, on } = setUp([1]);
    host(1).failing.push("systemctl start cluster-os-images");
    const failure = await failureOf(on(1).prepare(signal));
    expect(failure.message).to.include('see "journalctl -u cluster-os-images.service"');
  });
});

describe("status", () => {
  it("reports an unresponsive member as unhealthy", async () => {
    const { cluster, on } = setUp([1, 2]);
    await on(1).initServer(placement(1), signal);
    await on(2).joinServer(
      { ...placement(2, [1]), credentials: await on(1).credentials("server", signal) },
      signal,
    );
    cluster.hosts.delete(server(2).address);
    const { etcdMembers, leader } = await on(1).status(signal);
    expect(etcdMembers).to.deep.equal([
      { id: "1", name: nodeName(1), address: server(1).address, isLearner: false, healthy: true },
      { id: "2", name: nodeName(2), address: server(2).address, isLearner: false, healthy: false },
    ]);
    expect(leader).to.equal(nodeName(1));
  });
});

describe("a kubeconfig", () => {
  it("is issued into a private file", async () => {
    const { host, on } = setUp([1]);
    await on(1).initServer(placement(1), signal);
    const path = "/var/lib/cluster-os/kubernetes/bootstrap.conf";
    await on(1).issueKubeconfig(
      { commonName: "cluster-os:server", organizations: ["cluster-os:servers"], validityHours: 24, path },
      signal,
    );
    expect(host(1).files.get(path)).to.equal("kind: Config\n");
    expect(host(1).modes.get(path)).to.equal(0o600);
    const command = host(1).commands.at(-1);
    expect(command?.args.join(" "))
      .to.include("--org cluster-os:servers")
      .and.include("--validity-period 24h0m0s");
  });
});

describe("the removal of a failed server", () => {
  for (const isReady of [true, false]) {
    it(`${isReady ? "keeps" : "deletes"} its Node if it is changed concurrently ${isReady ? "by its kubelet" : "by another client"}`, async () => {
      const { cluster, on } = setUp([1, 2]);
      await on(1).initServer(placement(1), signal);
      const credentials = await on(1).credentials("server", signal);
      await on(2).joinServer({ ...placement(2, [1]), credentials }, signal);
      const { etcdMembers } = await on(1).status(signal);
      const memberId = etcdMembers.find(({ name }) => name === nodeName(2))?.id ?? "";
      cluster.hosts.delete(server(2).address);
      const handle = cluster.handle.bind(cluster);
      cluster.handle = (from, request) => {
        if (request.url.endsWith("/member/remove")) {
          cluster.versions.set(nodeName(2), 1);
          if (isReady) cluster.ready.add(nodeName(2));
        }
        return handle(from, request);
      };
      expect(await on(1).bury({ nodeName: nodeName(2), memberId }, signal)).to.equal(!isReady);
      expect(cluster.nodes.has(nodeName(2))).to.equal(isReady);
    });
  }
});

describe("the certificates of a kubeadm server", () => {
  const RESTART_ORDER = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];
  const old = certificateExpiring("2027-03-01");

  async function oldServer(): Promise<SetUp> {
    const set = setUp([1]);
    await set.on(1).initServer(placement(1), signal);
    set.host(1).issueCertificates(old);
    set.host(1).trace.length = 0;
    return set;
  }

  it("are current, due, urgent or expired according to the earliest expiry", async () => {
    const { host, on } = await oldServer();
    const states = [];
    for (const day of ["2027-11-21", "2027-03-01", "2026-12-30", "2026-11-20"] as const) {
      host(1).issueCertificates(NEW_CERTIFICATE);
      host(1).files.set(`${PATHS.etcdPki}/peer.crt`, certificateExpiring(day));
      states.push(await on(1).certificates());
    }
    expect(states).to.deep.equal(["current", "due", "urgent", "expired"]);
    host(1).files.set(`${PATHS.etcdPki}/peer.crt`, "half a certi");
    expect(await on(1).certificates()).to.equal("expired");
  });

  it("are renewed, and the components are restarted in order", async () => {
    const { host, on } = await oldServer();
    expect(await on(1).certificates()).to.equal("due");
    await on(1).renewCertificates(signal);
    expectGolden("steps/renew-certificates.txt", `${host(1).trace.join("\n")}\n`);
    expect(await on(1).certificates()).to.equal("current");
    for (const command of host(1).commands) expect(command.args.join(" ")).to.not.include("a key");
  });

  it("are renewed after their expiry without replacing a pod, also after an interruption at any step", async () => {
    for (let interruption = 1, isComplete = false; !isComplete; interruption += 1) {
      const { host, on, restarted } = await oldServer();
      host(1).issueCertificates(certificateExpiring("2026-11-20"));
      const stop = new AbortController();
      let commands = 0;
      host(1).afterCommand = () => ++commands === interruption && stop.abort(new Error("power"));
      await on(1)
        .renewCertificates(stop.signal)
        .catch(() => undefined);
      isComplete = !stop.signal.aborted;
      if (!isComplete && (await on(1).certificates()) !== "current")
        await restarted(1).renewCertificates(signal);
      expect(await on(1).certificates()).to.equal("current");
      expect(host(1).trace.join("\n")).not.to.include(PATHS.manifests);
      expect(host(1).killed).to.include.members(RESTART_ORDER);
    }
  });

  it("are loaded by components that do not exit after SIGTERM", async () => {
    const { host, on } = await oldServer();
    host(1).patience = 0.001;
    host(1).failing.push("ctr -n k8s.io tasks kill --signal SIGTERM");
    await on(1).renewCertificates(signal);
    expect(host(1).killed).to.deep.equal(RESTART_ORDER);
  });

  for (const expiry of ["2026-11-20", "2027-03-01"] as const)
    it(`do not count as renewed while a component runs with one that expires on ${expiry}`, async () => {
      const { host, on } = await oldServer();
      host(1).issueCertificates(certificateExpiring(expiry));
      host(1).patience = 0.001;
      host(1).failing.push("ctr -n k8s.io tasks kill");
      expect((await failureOf(on(1).renewCertificates(signal))).message).to.include("to exit after SIGKILL");
      expect(await on(1).certificates()).to.equal("begun");
      host(1).failing.length = 0;
      await on(1).renewCertificates(signal);
      expect(host(1).killed).to.have.members(RESTART_ORDER);
    });

  for (const [pod, path, awaited] of [
    ["etcd", "/maintenance/status", "etcd member"],
    ["kube-apiserver", "/readyz", "the API server"],
  ] as const)
    it(`are not loaded by further components until ${pod} has recovered, in any attempt`, async () => {
      const { cluster, host, on } = await oldServer();
      host(1).patience = 0.001;
      const handle = cluster.handle.bind(cluster);
      cluster.handle = (from, request) =>
        request.url.endsWith(path) ? { status: 503, body: "" } : handle(from, request);
      for (const attempt of ["first", "second"]) {
        expect((await failureOf(on(1).renewCertificates(signal))).message, attempt).to.include(awaited);
        expect(host(1).killed.at(-1), attempt).to.equal(pod);
      }
      expect(await on(1).certificates()).to.equal("begun");
      cluster.handle = handle;
      await on(1).renewCertificates(signal);
      expect(host(1).killed).to.deep.equal(RESTART_ORDER);
    });

  it("are loaded after a renewal that an earlier release left unfinished", async () => {
    const { host, on } = await oldServer();
    host(1).issueCertificates(NEW_CERTIFICATE);
    host(1).files.set(`${PATHS.kubernetes}/pki/renewal.json`, "{}");
    await on(1).renewCertificates(signal);
    expect(host(1).killed).to.deep.equal(RESTART_ORDER);
  });

  it("are unchanged if kubeadm fails", async () => {
    const { host, on } = await oldServer();
    const before = new Map(host(1).files);
    host(1).failing.push("kubeadm certs");
    await failureOf(on(1).renewCertificates(signal));
    const changed = [...host(1).files].filter(([path, content]) => before.get(path) !== content);
    expect(changed.map(([path]) => path)).to.deep.equal([`${PATHS.logs}/kubeadm-renew-certificates.log`]);
    expect(await on(1).certificates()).to.equal("due");
  });

  it("are restored from the backup after a power cut, and then renewed", async () => {
    const { host, restarted } = await oldServer();
    const stop = new AbortController();
    host(1).afterCommand = () => stop.abort(new Error("power"));
    const write = host(1).writeFile.bind(host(1));
    host(1).writeFile = (path, content, mode) =>
      stop.signal.aborted ? Promise.reject(new Error("power")) : write(path, content, mode);
    await failureOf(restarted(1).renewCertificates(stop.signal));
    host(1).writeFile = write;
    // A partly written file.
    host(1).files.set(`${PATHS.etcdPki}/peer.crt`, "half a certi");
    expect(await restarted(1).certificates()).to.equal("begun");
    host(1).trace.length = 0;
    await restarted(1).renewCertificates(signal);
    const [restored, renewed] = [`write ${PATHS.etcdPki}/peer.crt 644`, "run kubeadm certs renew all"];
    const steps = host(1).trace.filter((step) => step === restored || step.startsWith(renewed));
    expect(steps.map((step) => step.startsWith(renewed))).to.deep.equal([false, true]);
    expect(await restarted(1).certificates()).to.equal("current");
  });

  it("reach the same state after an interruption at any step of the renewal", async () => {
    const whole = await oldServer();
    await whole.on(1).renewCertificates(signal);
    const steps = whole.host(1).trace.filter((step) => step.startsWith("run ")).length;
    for (let interruption = 1; interruption <= steps; interruption += 1) {
      const { host, on, restarted } = await oldServer();
      const stop = new AbortController();
      host(1).afterCommand = (count) => count === interruption && stop.abort(new Error("power"));
      await on(1)
        .renewCertificates(stop.signal)
        .catch(() => undefined);
      host(1).afterCommand = () => undefined;
      if ((await restarted(1).certificates()) !== "current") await restarted(1).renewCertificates(signal);
      expect(await on(1).certificates()).to.equal("current");
      expect(host(1).killed, "each is restarted once").to.deep.equal(RESTART_ORDER);
      expect(host(1).trace.join("\n")).not.to.include(PATHS.manifests);
      const left = [...host(1).files.keys()].filter((path) => /renewal/.test(path));
      expect(left).to.deep.equal([]);
    }
  });

  it("are renewed even if a user's pod has a container named etcd", async () => {
    const { host, on } = await oldServer();
    host(1).userContainers.push("etcd", "kube-apiserver");
    await on(1).renewCertificates(signal);
    expect(await on(1).certificates()).to.equal("current");
  });

  it("cause an error if they are still due after the renewal", async () => {
    const { host, on } = await oldServer();
    host(1).issueCertificates = () => undefined;
    expect((await failureOf(on(1).renewCertificates(signal))).message).to.include("still due");
  });

  it("are left to the kubelet on a worker", async () => {
    const { on } = setUp([1, 2]);
    await on(1).initServer(placement(1), signal);
    const credentials = await on(1).credentials("worker", signal);
    await on(2).joinWorker({ ...placement(2, [1]), credentials }, signal);
    expect(await on(2).certificates()).to.equal("current");
  });
});

async function failureOf(work: Promise<unknown>): Promise<Error> {
  try {
    await work;
  } catch (error) {
    return error as Error;
  }
  throw new Error("it did not fail");
}

describe("a kubelet's certificate with the kubeadm driver", () => {
  const CERTIFICATE = `${PATHS.kubeletDirectory}/pki/kubelet-client-current.pem`;
  const BOOTSTRAP = "/etc/kubernetes/bootstrap-kubelet.conf";
  const EXPIRED = certificateExpiring("2026-11-20");

  async function serverAndWorker(): Promise<SetUp> {
    const result = setUp([1, 2]);
    await result.on(1).initServer(placement(1), signal);
    const credentials = await result.on(1).credentials("worker", signal);
    await result.on(2).joinWorker({ ...placement(2, [1]), credentials }, signal);
    return result;
  }

  it("is good until it expires, and while it does not exist", async () => {
    const { on, host } = await serverAndWorker();
    expect(await on(2).kubeletAccess()).to.equal("good");
    host(2).files.set(CERTIFICATE, NEW_CERTIFICATE);
    expect(await on(2).kubeletAccess()).to.equal("good");
    for (const content of [EXPIRED, "half a certif"]) {
      host(2).files.set(CERTIFICATE, content);
      expect(await on(2).kubeletAccess()).to.equal("ended");
    }
  });

  it("is requested on a worker with a server's token, which is deleted once it is issued", async () => {
    const { on, host } = await serverAndWorker();
    host(2).files.set(CERTIFICATE, EXPIRED);
    const credentials = await on(1).credentials("worker", signal);
    host(2).trace.length = 0;
    await on(2).readmit({ ...placement(2, [1]), credentials }, signal);
    expect(host(2).trace).to.deep.equal([`write ${BOOTSTRAP} 600`, "run systemctl restart kubelet.service"]);
    expect(host(2).files.get(BOOTSTRAP)).to.match(/token: [a-z0-9]{6}\.[a-z0-9]{16}\n/);
    expect(await on(2).kubeletAccess()).to.equal("asking");
    host(2).files.set(CERTIFICATE, NEW_CERTIFICATE);
    expect(await on(2).kubeletAccess()).to.equal("granted");
    await on(2).endReadmission();
    expect(await on(2).kubeletAccess()).to.equal("good");
  });

  it("is requested on a server with self-issued credentials", async () => {
    const { on, host } = await serverAndWorker();
    host(1).files.set(CERTIFICATE, EXPIRED);
    host(1).files.set("/etc/kubernetes/pki/ca.key", "a key");
    await on(1).readmit(placement(1), signal);
    const result = host(1).commands.findLast(({ file }) => file === "kubeadm");
    expect(result?.args).to.include.members(["--client-name", `system:bootstrap:${nodeName(1)}`]);
    expect(result?.args).to.include.members(["--org", "system:bootstrappers:kubeadm:default-node-token"]);
    expect(host(1).modes.get(BOOTSTRAP)).to.equal(0o600);
    expect(await on(1).kubeletAccess()).to.equal("asking");
  });

  it("cannot be self-issued on a worker", async () => {
    const { on, host } = await serverAndWorker();
    host(2).files.set(CERTIFICATE, EXPIRED);
    const message = await on(2)
      .readmit(placement(2, [1]), signal)
      .then(() => "nothing", String);
    expect(message).to.include("only a server");
  });

  it("is deleted before the request if it is unreadable", async () => {
    const { on, host } = await serverAndWorker();
    host(2).files.set(CERTIFICATE, "half a certif");
    await on(2).readmit(
      { ...placement(2, [1]), credentials: await on(1).credentials("worker", signal) },
      signal,
    );
    expect(host(2).files.has(CERTIFICATE)).to.equal(false);
    expect(await on(2).kubeletAccess()).to.equal("asking");
  });
});
