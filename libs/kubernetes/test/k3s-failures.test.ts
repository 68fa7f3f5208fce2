import { expect } from "chai";
import { K3S } from "../src/k3s-settings.ts";
import { PATHS } from "../src/settings.ts";
import { certificateExpiring, nodeName, placement } from "./fixtures.ts";
import { discardHosts, failureOf, setUp, type SetUp } from "./k3s-hosts.ts";

const { signal } = new AbortController();
const KUBELET_CERTIFICATE = `${K3S.agent}/client-kubelet.crt`;
const SERVERS = [1, 2];
const WORKER = 4;

let cluster: SetUp["cluster"];
let host: SetUp["host"];
let on: SetUp["on"];

const resume = (index: number) => on(index).resume(placement(index, SERVERS), signal);
const isUp = async (index: number) => (await on(index).status(signal)).kubeletActive;
const request = async (index: number, role: "server" | "worker") => ({
  ...placement(index, SERVERS),
  credentials: await on(1).credentials(role, signal),
});

function reboot(index: number): Promise<void> {
  host(index).cutPower();
  return resume(index);
}

/** Two servers, a worker whose join token has expired, and the unused host 3. */
async function form(): Promise<void> {
  ({ cluster, host, on } = setUp([1, 2, 3, WORKER]));
  await on(1).initServer(placement(1), signal);
  await on(2).joinServer(await request(2, "server"), signal);
  await on(WORKER).joinWorker(await request(WORKER, "worker"), signal);
  for (const path of cluster.objects.keys())
    if (path.includes("bootstrap-token")) cluster.objects.delete(path);
}

after(discardHosts);

describe("k3s after a power cut", () => {
  beforeEach(form);

  it("returns on all nodes", async () => {
    const all = [WORKER, ...SERVERS];
    for (const index of all) host(index).cutPower();
    for (const index of all) await resume(index);
    expect(await Promise.all(all.map(isUp))).to.deep.equal([true, true, true]);
  });

  it("starts a new server that has etcd data but no kubeconfig yet", async () => {
    for (const path of [K3S.kubeconfig, PATHS.adminKubeconfig]) await host(2).remove(path);
    await reboot(2);
    await on(2).repair([], signal);
    expect(await on(2).credentials("worker", signal)).to.include({ role: "worker" });
  });

  it("does not add an etcd member for an interrupted promotion, and can roll it back", async () => {
    for (const path of [K3S.serverToken, K3S.agentToken])
      await host(WORKER).writeFile(path, (await host(1).readFile(path)) ?? "", 0o600);
    await reboot(WORKER);
    expect(cluster.members).to.have.length(2);
    for (let attempt = 0; attempt < 2; attempt += 1) await on(WORKER).setAside(signal);
    await on(WORKER).joinWorker(await request(WORKER, "worker"), signal);
    expect(await isUp(WORKER)).to.equal(true);
  });

  it("copies the administrator's certificate that k3s renewed at its start", async () => {
    const renewed = certificateExpiring("2027-03-01");
    const encoded = Buffer.from(renewed).toString("base64");
    await reboot(1);
    const kubeconfig = (await host(1).readFile(K3S.kubeconfig)) ?? "";
    await host(1).writeFile(
      K3S.kubeconfig,
      kubeconfig.replace(/(?<=client-certificate-data: ).*/, encoded),
      0o600,
    );
    await on(1).repair([], signal);
    expect(await host(1).readFile(PATHS.adminKubeconfig)).to.include(encoded);
  });
});

describe("a k3s worker", () => {
  beforeEach(form);

  for (const [what, lockOut] of [
    [
      "certificate has expired",
      () => host(WORKER).writeFile(KUBELET_CERTIFICATE, certificateExpiring("2026-11-20"), 0o600),
    ],
    ["Node was deleted", () => on(1).removeMember(nodeName(WORKER), signal)],
  ] as const) {
    it(`whose ${what} is not ready, and returns with a new token`, async () => {
      await lockOut();
      await reboot(WORKER);
      expect(await isUp(WORKER)).to.equal(false);
      expect(await on(WORKER).kubeletAccess()).to.equal("ended");
      expect(await on(WORKER).certificates(), "a restart would not help").to.equal("current");
      host(WORKER).refusals = Infinity;
      await on(WORKER).readmit(await request(WORKER, "worker"), signal);
      expect(await on(WORKER).kubeletAccess()).to.equal("asking");
      host(WORKER).refusals = 0;
      expect(await isUp(WORKER)).to.equal(true);
      expect(await on(WORKER).kubeletAccess()).to.equal("granted");
      await on(WORKER).endReadmission();
      expect(await on(WORKER).kubeletAccess()).to.equal("good");
    });
  }

  it("is not ready while no server responds, and needs no token for that", async () => {
    host(WORKER).refusals = Infinity;
    await reboot(WORKER);
    expect([await isUp(WORKER), await on(WORKER).kubeletAccess()]).to.deep.equal([false, "good"]);
  });

  it("waits for its agent before it checks a renewal", async () => {
    await host(WORKER).writeFile(KUBELET_CERTIFICATE, certificateExpiring("2027-03-01"), 0o600);
    host(WORKER).refusals = 1;
    await on(WORKER).renewCertificates(signal);
    expect(await on(WORKER).certificates()).to.equal("current");
  });

  it("does not record an upgrade whose agent does not come up", async () => {
    await host(WORKER).writeFile(K3S.version, "v1.35.4+k3s1\n", 0o644);
    Object.assign(host(WORKER), { refusals: Infinity, patience: 0 });
    expect((await failureOf(on(WORKER).upgrade("kubelet", signal))).message).to.include("k3s-agent.service");
    expect((await on(WORKER).versions()).kubelet).not.to.equal("v1.35.4+k3s1");
  });
});

describe("recovery of a k3s cluster", () => {
  const own = { id: "1 own", source: { kind: "own" } } as const;
  const resets = () => host(1).commands.filter(({ file }) => file === K3S.program);
  beforeEach(async () => {
    await form();
    host(2).cutPower();
  });

  it("leaves one member, and resets only once", async () => {
    for (let attempt = 0; attempt < 2; attempt += 1) await on(1).restore(own, signal);
    const { apiReady, etcdMembers } = await on(1).status(signal);
    expect([apiReady, etcdMembers.map(({ name }) => name)]).to.deep.equal([true, [nodeName(1)]]);
    expect(resets()).to.have.length(1);
    expect(await host(1).readFile(K3S.config)).not.to.include("cluster-init");
  });

  it("continues after a power cut during the reset", async () => {
    await host(1).writeFile(`${K3S.server}/db/reset-flag`, "", 0o600);
    host(1).cutPower();
    await on(1).restore(own, signal);
    expect([...host(1).active]).to.include.members(["k3s.service", "cluster-os-balancer.service"]);
  });

  it("restores a snapshot", async () => {
    await on(1).snapshot("/snapshot", signal);
    cluster.nodes.delete(nodeName(WORKER));
    await on(1).restore({ id: "1 snapshot", source: { kind: "snapshot", path: "/snapshot" } }, signal);
    expect([...cluster.nodes.keys()]).to.include(nodeName(WORKER));
  });

  it("does not create an empty cluster when the data is missing", async () => {
    await host(1).remove(`${K3S.server}/db`);
    expect((await failureOf(on(1).restore(own, signal))).message).to.include("no etcd data");
    expect(resets()).to.deep.equal([]);
  });
});

describe("a changed k3s configuration", () => {
  beforeEach(form);

  it("does not restart a running server until restart is called", async () => {
    await resume(1);
    const before = await on(1).isRestartPending?.();
    host(1).patience = 2;
    host(1).trace.length = 0;
    for (let start = 0; start < 2; start += 1) await resume(1);
    expect(host(1).trace.join("\n")).not.to.match(/(stop|restart) k3s/);
    expect([before, await on(1).isRestartPending?.()]).to.deep.equal([false, true]);
    await on(1).restart?.(signal);
    expect(host(1).trace).to.include("run systemctl stop k3s.service");
    expect([await isUp(1), await on(1).isRestartPending?.()]).to.deep.equal([true, false]);
  });

  it("includes the proxy settings", async () => {
    await host(WORKER).writeFile(K3S.proxyEnvironment, "CONTAINERD_HTTP_PROXY=http://example.org\n", 0o600);
    expect(await on(WORKER).isRestartPending?.()).to.equal(true);
  });

  it("needs no second start after a boot", async () => {
    host(1).patience = 2;
    await reboot(1);
    expect(await on(1).isRestartPending?.()).to.equal(false);
  });
});

describe("k3s behind a balancer that is not listening yet", () => {
  it("initializes a cluster", async () => {
    ({ cluster, host, on } = setUp([1]));
    host(1).refusals = 1;
    await on(1).initServer(placement(1), signal);
    expect([...cluster.objects.keys()].join()).to.include("coredns");
  });

  it("joins a server after systemd has restarted it", async () => {
    await form();
    host(3).refusals = 1;
    await on(3).joinServer(await request(3, "server"), signal);
    expect([host(3).journal, cluster.members.length]).to.deep.equal([["failed to get CA certs"], 3]);
  });
});
