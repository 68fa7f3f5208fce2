import { seededRng, silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { kubeadmDistribution } from "../src/drivers/index.ts";
import { upgradeRestoredObjects } from "../src/drivers/kubeadm/cluster-objects.ts";
import type { Distribution, UpgradeComponent } from "../src/index.ts";
import { PATHS } from "../src/settings.ts";
import { FakeCluster } from "./fake-cluster.ts";
import { FakeHost } from "./fake-host.ts";
import { nodeName, NOW, placement, server } from "./fixtures.ts";
import { expectGolden } from "./golden.ts";

const { signal } = new AbortController();
const NEW = "v1.35.4";

interface TestNode {
  readonly host: FakeHost;
  /** Returns a new driver, as after a restart of bootstrap. */
  readonly open: () => Distribution;
}

/** Two servers and a worker. */
async function cluster(): Promise<{ readonly cluster: FakeCluster; readonly nodes: readonly TestNode[] }> {
  const fake = new FakeCluster();
  const nodes = [1, 2, 3].map((index) => {
    const host = new FakeHost(fake, nodeName(index), server(index).address);
    const open = (): Distribution =>
      kubeadmDistribution({
        host,
        clock: { now: () => 0, wallTime: () => NOW },
        rng: seededRng(index),
        logger: silentLogger,
        meshInterface: "cos0",
      });
    return { host, open };
  });
  const [first, second, third] = nodes.map(({ open }) => open()) as [
    Distribution,
    Distribution,
    Distribution,
  ];
  await first.initServer(placement(1), signal);
  await second.joinServer(
    { ...placement(2, [1]), credentials: await first.credentials("server", signal) },
    signal,
  );
  await third.joinWorker(
    { ...placement(3, [1, 2]), credentials: await first.credentials("worker", signal) },
    signal,
  );
  return { cluster: fake, nodes };
}

/** Simulates dpkg installing a newer package. */
function install({ host }: TestNode): void {
  host.files.set(PATHS.version, `${NEW}\n`);
  host.files.set(PATHS.program, `hyperkube ${NEW}`);
  host.trace.length = 0;
  host.commands.length = 0;
}

const kubeadmOf = ({ host }: TestNode): readonly string[] =>
  host.commands.filter(({ file }) => file === "kubeadm").map(({ args }) => args.slice(0, 2).join(" "));

/** Upgrades both components in the order that a rollout uses. */
async function upgradeBothComponents(node: TestNode): Promise<void> {
  await node.open().upgrade("control-plane", signal);
  await node.open().upgrade("kubelet", signal);
}

describe("an upgrade with the kubeadm driver", () => {
  it("changes no running version when the package is installed, even if the kubelet restarts", async () => {
    const { nodes } = await cluster();
    const [first] = nodes as [TestNode];
    install(first);
    await first.open().resume(placement(1), signal);
    expect(first.host.kubelet).to.equal("hyperkube v1.34.4");
    expect(await first.open().versions()).to.deep.equal({
      installed: NEW,
      controlPlane: "v1.34.4",
      kubelet: "v1.34.4",
    });
  });

  it("runs `upgrade apply` on the first server and `upgrade node` on all other nodes", async () => {
    const { cluster: fake, nodes } = await cluster();
    for (const node of nodes) {
      install(node);
      await upgradeBothComponents(node);
    }
    expect(nodes.map(kubeadmOf)).to.deep.equal([
      ["upgrade apply", "upgrade node"],
      ["upgrade node", "upgrade node"],
      ["upgrade node"],
    ]);
    expect(fake.version).to.equal(NEW);
    expect(fake.gates).to.deep.equal({ NodeLocalCRISocket: true });
    // The cluster was created before the API servers had extra arguments.
    expect(fake.apiServer).to.deep.equal({
      extraArgs: [
        { name: "default-not-ready-toleration-seconds", value: "20" },
        { name: "default-unreachable-toleration-seconds", value: "20" },
        { name: "feature-gates", value: "MutatingAdmissionPolicy=true" },
        { name: "runtime-config", value: "admissionregistration.k8s.io/v1beta1=true" },
      ],
    });
    for (const { host } of nodes) expect(host.kubelet).to.equal(`hyperkube ${NEW}`);
    for (const [at, name] of ["server", "next-server", "worker"].entries())
      expectGolden(`steps/upgrade-${name}.txt`, `${nodes[at]?.host.trace.join("\n")}\n`);
    const versions = await Promise.all(nodes.map(({ open }) => open().versions()));
    const server = { installed: NEW, controlPlane: NEW, kubelet: NEW };
    expect(versions).to.deep.equal([server, server, { ...server, controlPlane: undefined }]);
  });

  it("lets a node with cgroup v1 pass kubeadm's preflight checks, which reject it from 1.35 on", async () => {
    const { nodes } = await cluster();
    const [first, , worker] = nodes as [TestNode, TestNode, TestNode];
    const ignoredBy = async (cgroupVersion: 1 | 2) => {
      await worker.open().reset(signal);
      install(worker);
      worker.host.facts = { ...worker.host.facts, cgroupVersion };
      const credentials = await first.open().credentials("worker", signal);
      await worker.open().joinWorker({ ...placement(3, [1, 2]), credentials }, signal);
      return worker.host.commands.flatMap(({ args }) => args).filter((arg) => arg.startsWith("--ignore"));
    };
    expect(await ignoredBy(1)).to.deep.equal(["--ignore-preflight-errors=SystemVerification"]);
    expect(await ignoredBy(2)).to.deep.equal([]);
  });

  it("upgrades kubeadm's objects in a restored snapshot of an older version, and only those", async () => {
    const { cluster: fake, nodes } = await cluster();
    const [first] = nodes as [TestNode];
    const { version, gates } = fake;
    const proxy = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy";
    const binding = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/kubeadm:apiserver-kubelet-client";
    const context = { host: first.host };
    await upgradeRestoredObjects(context, version, signal);
    expect([fake.objects.has(proxy), fake.gates]).to.deep.equal([false, gates]);
    await upgradeRestoredObjects(context, "v1.37.3", signal);
    expect([fake.version, fake.gates]).to.deep.equal(["v1.37.3", { NodeLocalCRISocket: true }]);
    expect(fake.objects.get(proxy)).to.have.nested.property("0.value", "registry.local/kube-proxy:v1.37.3");
    expect([...fake.objects.keys()].map(decodeURIComponent)).to.include(binding);
  });

  it("upgrades only the requested component", async () => {
    const { nodes } = await cluster();
    const [first, , worker] = nodes as [TestNode, TestNode, TestNode];
    install(first);
    await first.open().upgrade("control-plane", signal);
    expect(first.host.kubelet).to.equal("hyperkube v1.34.4");
    install(worker);
    await worker.open().upgrade("control-plane", signal);
    expect(worker.host.trace).to.deep.equal([]);
  });

  it("ends a server's kubelet step only after the new kubelet has replaced the static pods, also when it is repeated", async () => {
    const { nodes } = await cluster();
    const [first] = nodes as [TestNode];
    install(first);
    await first.open().upgrade("control-plane", signal);
    first.host.staleLists = 2;
    const power = new AbortController();
    first.host.afterCommand = () => first.host.staleLists === 1 && power.abort(new Error("power"));
    expect(await first.open().upgrade("kubelet", power.signal).catch(String)).to.include("power");
    expect((await first.open().versions()).kubelet).to.equal("v1.34.4");
    first.host.afterCommand = () => undefined;
    first.host.trace.length = 0;
    await first.open().upgrade("kubelet", signal);
    const steps = first.host.trace.flatMap((step) => /proxy\/pods|readyz|running\/version/.exec(step) ?? []);
    expect(steps).to.deep.equal(["proxy/pods", "proxy/pods", "readyz", "running/version"]);
  }).timeout(10_000);

  it("does nothing on an upgraded node", async () => {
    const { nodes } = await cluster();
    for (const node of nodes) {
      install(node);
      await upgradeBothComponents(node);
      node.host.trace.length = 0;
      await upgradeBothComponents(node);
      expect(node.host.trace).to.deep.equal([]);
    }
  });

  it("resumes after an interruption at any step with the same subcommand, and reaches the same state", async () => {
    const whole = await cluster();
    const [node] = whole.nodes as [TestNode];
    install(node);
    await upgradeBothComponents(node);
    const commands = node.host.commands.length;
    expect(commands).to.be.above(3);
    for (let cut = 1; cut <= commands; cut += 1) {
      const { nodes } = await cluster();
      const [first] = nodes as [TestNode];
      install(first);
      const stop = new AbortController();
      first.host.afterCommand = (count) => count === cut && stop.abort(new Error("power"));
      const tryUpgrade = (component: UpgradeComponent): Promise<void> =>
        first
          .open()
          .upgrade(component, stop.signal)
          .catch(() => undefined);
      await tryUpgrade("control-plane");
      const isInKubelet = !stop.signal.aborted;
      if (!stop.signal.aborted) await tryUpgrade("kubelet");
      first.host.afterCommand = () => undefined;
      await first.open().upgrade("control-plane", signal);
      expect(kubeadmOf(first)[0]).to.equal("upgrade apply");
      // It stays `apply` even once the cluster has the new version, because the first server's steps may be incomplete.
      const controlPlaneCommands = kubeadmOf(first).slice(0, isInKubelet ? 1 : undefined);
      expect(new Set(controlPlaneCommands)).to.deep.equal(new Set(["upgrade apply"]));
      await first.open().upgrade("kubelet", signal);
      expect(kubeadmOf(first).at(-1)).to.equal("upgrade node");
      expect(first.host.kubelet).to.equal(`hyperkube ${NEW}`);
      expect([...first.host.files].sort()).to.deep.equal([...node.host.files].sort());
    }
  });

  it("keeps the old kubelet if kubeadm fails, and names the log", async () => {
    const { nodes } = await cluster();
    const [first] = nodes as [TestNode];
    install(first);
    first.host.failing.push("kubeadm upgrade");
    for (const component of ["control-plane", "kubelet"] as const) {
      const failure: unknown = await first
        .open()
        .upgrade(component, signal)
        .catch((error: unknown) => error);
      expect(failure)
        .to.be.instanceOf(Error)
        .with.property("message")
        .that.includes(`kubeadm-upgrade-${component}.log`);
    }
    expect(first.host.files.get(PATHS.kubelet)).to.equal("hyperkube v1.34.4");
    expect(first.host.trace.join("\n")).to.not.include("restart kubelet.service");
  });

  it("never downgrades, even if only the control plane is newer than the package", async () => {
    const { nodes } = await cluster();
    const [first] = nodes as [TestNode];
    install(first);
    await first.open().upgrade("control-plane", signal);
    first.host.files.set(PATHS.version, "v1.34.9\n");
    first.host.commands.length = 0;
    for (const component of ["control-plane", "kubelet"] as const) {
      const message = await first
        .open()
        .upgrade(component, signal)
        .then(() => "nothing", String);
      expect(message).to.include("this node runs v1.35.4 and the package contains v1.34.9");
    }
    expect(first.host.commands).to.deep.equal([]);
  });

  it("is discarded by a reset, so that the next cluster uses the packaged kubelet", async () => {
    const { nodes } = await cluster();
    const [, , worker] = nodes as [TestNode, TestNode, TestNode];
    install(worker);
    await worker.open().reset(signal);
    expect(await worker.open().versions()).to.deep.include({ installed: NEW, kubelet: undefined });
  });
});
