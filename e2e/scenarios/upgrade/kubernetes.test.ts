import { readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import type { ClusterStatus } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { clusterOs, kubectlJson, must } from "../../support/cluster-os.ts";
import {
  bootWithReleasedKubernetes,
  buildKubernetes,
  copyToMachine,
  kubeletVersions,
  releasedKubernetes,
  STEPS,
  upgradeStatus,
  waitForKubeProxy,
  type KubernetesPackage,
} from "../../support/kubernetes-upgrade.ts";
import { machinesByRole, type MachinesByRole } from "../../support/machines.ts";
import { allReady, etcdVoters, nodeNameOf } from "../../support/nodes.ts";
import { MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { SNAPSHOTS } from "../../support/snapshots.ts";

const ROOT = join(import.meta.dirname, "../../..");
const EXAMPLE = join(ROOT, "docs/examples/greeter.yaml");

interface Listed<T> {
  readonly items: readonly T[];
}
interface Pod {
  readonly metadata: { readonly name: string; readonly uid: string };
  readonly spec: { readonly nodeName: string; readonly containers: readonly { readonly image: string }[] };
  readonly status: {
    readonly phase: string;
    readonly containerStatuses?: readonly { readonly restartCount: number }[];
  };
}

const cluster = scenario({ nodes: 4, minutes: 55, diskGib: 15 });

describe("an upgrade of Kubernetes through every minor version", function () {
  this.timeout(65 * MINUTE_MS);

  const { lab } = cluster;
  let machines: MachinesByRole;
  let file = "";
  /** The version after the upgrade, for example "v1.37.3". */
  let version = "";
  let steps: KubernetesPackage[];
  /** A second worker, which is off during the upgrade. */
  let absent: Machine;
  let absentName = "";
  /** When the upgrade started, as a snapshot's name. */
  let startedAt = "";
  let earlier: readonly Pod[];
  let writer: Writer;
  /** For each poll that found a component down, the names of the affected machines, joined by spaces. */
  let changing: Set<string>;

  before("five machines boot, and the packages of the later versions are built", async function () {
    this.timeout(120 * MINUTE_MS);
    ({ file, version } = await buildKubernetes());
    steps = [];
    for (const minor of STEPS) steps.push(await buildKubernetes(minor));
    await bootWithReleasedKubernetes(cluster);
    machines = await machinesByRole(lab);
    expect(await configuration()).to.include("ControlPlaneKubeletLocalMode");
    await applyExample();
    await timed("pods run", async () => (await pod("greeter")).status.phase === "Running");
    earlier = [await pod("greeter")];
    absent = await lab.add(await server().run(["cat", "/etc/cluster-os/cluster-os.yaml"]));
    await timed("a fifth node", () => allReady(5), 3 * MINUTE_MS);
    absentName = await nodeNameOf(absent.number);
    await must(["kill", absent.name]);
    const isOffline = async (): Promise<boolean> =>
      (await upgradeStatus()).nodes.some(({ isAway }) => isAway);
    await timed("it is offline", isOffline, 2 * MINUTE_MS);
  });

  after(tearDownLab);

  it("names the packages of the steps that are missing", async () => {
    await copyToMachine(server(), file);
    const { stderr, exitCode } = await server().exec([
      "cluster-os",
      "upgrade",
      "kubernetes",
      remotePackage(),
      "--yes",
    ]);
    expect(exitCode).to.equal(1);
    expect(stderr).to.include(`/root has no cluster-os-kubernetes package of ${STEPS.join(" or ")}`);
  });

  it("shows the plan, and changes nothing", async () => {
    for (const step of steps) await copyToMachine(server(), step.file);
    const { stdout, exitCode } = await server().exec([
      "cluster-os",
      "upgrade",
      "kubernetes",
      remotePackage(),
    ]);
    expect(exitCode, stdout).to.equal(0);
    const [first, ...later] = [...steps.map((step) => step.version), version];
    expect(stdout).to.include(`Kubernetes ${first} (then ${later.join(", ")}): planned, not started`);
    expect(new Set((await kubeletVersions()).values())).to.not.include(version);
  });

  it("rejects a file that is not a package, and refers to a server on a worker", async () => {
    const other = await server().exec(["cluster-os", "upgrade", "kubernetes", "/etc/hostname", "--yes"]);
    expect(other.exitCode).to.equal(1);
    expect(other.stderr).to.include("is not a Debian package");
    const worker = await machines.worker.exec([
      "cluster-os",
      "upgrade",
      "kubernetes",
      "/etc/hostname",
      "--yes",
    ]);
    expect(worker.stderr).to.include("only a server can do this");
  });

  it("upgrades every node, one at a time, servers first", async () => {
    writer = new Writer();
    startedAt = new Date().toISOString().replace(/[-:]|\.\d+/g, "");
    const order: string[] = [];
    changing = new Set();
    const watching = new AbortController();
    const watched = watch(order, watching.signal);
    const { exitCode, stdout, stderr } = await server().exec([
      "timeout",
      "3600",
      "cluster-os",
      "upgrade",
      "kubernetes",
      remotePackage(),
      "--yes",
    ]);
    watching.abort();
    await watched;
    await writer.stop();
    console.log(stdout.replaceAll(/^/gm, "        "));
    expect(exitCode, stderr).to.equal(0);
    const versions = await kubeletVersions();
    expect([...versions].filter(([, running]) => running !== version).map(([name]) => name)).to.deep.equal([
      absentName,
    ]);
    for (const atOnce of changing) expect(atOnce, "changed at the same time").to.not.include(" ");
    expect(changing, "machines that were seen to change").to.not.be.empty;
    expect(order).to.have.length(4);
    expect(order.at(-1), "the worker is the last").to.equal((await machines.worker.run(["hostname"])).trim());
  });

  it("interrupts API writes for no longer than a failover to another API server", () => {
    const { written, failed, longestGapMs } = writer.totals;
    console.log(`        (${written} writes, ${failed} failed, longest gap ${longestGapMs.toFixed(0)} ms)`);
    expect(written).to.be.above(50);
    // Most of it is kubectl's own time on a host whose cores all four machines share.
    expect(longestGapMs).to.be.below(30_000);
  });

  it("has taken a snapshot before each step", async () => {
    expect(await snapshotsSinceStart()).to.have.length.of.at.least(steps.length + 1);
  });

  it("brings a worker that was off directly to the last version", async () => {
    await must(["start", absent.name]);
    const isUpgraded = async (): Promise<boolean> => (await kubeletVersions()).get(absentName) === version;
    await timed("it is upgraded", isUpgraded, 5 * MINUTE_MS);
    await waitForKubeProxy(version, 5);
  });

  it("does not restart pods", async () => {
    for (const { metadata, status } of earlier) {
      const now = await pod(metadata.name);
      expect(now.metadata.uid).to.equal(metadata.uid);
      expect(now.status.containerStatuses?.[0]?.restartCount).to.equal(
        status.containerStatuses?.[0]?.restartCount,
      );
    }
  });

  it("every control-plane component runs the new version, and so does kube-proxy", async () => {
    const { items } = await kubectlJson<Listed<Pod>>("get", "pods", "--namespace=kube-system");
    const images = items.flatMap(({ spec }) => spec.containers.map(({ image }) => image));
    for (const name of ["kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy"]) {
      const found = images.filter((image) => image.includes(`/${name}:`));
      expect(found.length, name).to.be.above(2);
      for (const image of found) expect(image.split(":").at(-1)).to.equal(version);
    }
    const server = await kubectlJson<{ readonly serverVersion: { readonly gitVersion: string } }>("version");
    expect(server.serverVersion.gitVersion).to.equal(version);
  });

  it("removes the kubeadm feature gates that the new version no longer accepts", async () => {
    expect(await configuration()).to.not.include("ControlPlaneKubeletLocalMode");
  });

  it("does not install kubeadm's CoreDNS, and names still resolve", async () => {
    const { stdout } = await clusterOs([
      "kubectl",
      "get",
      "deployments",
      "--namespace=kube-system",
      "--output=name",
    ]);
    expect(stdout).to.not.include("deployment.apps/coredns");
    await must(["kubectl", "delete", "pod", "asker"]);
    await applyExample();
    await timed(
      "a pod reaches a Service by name",
      async () => (await pod("asker")).status.phase === "Succeeded",
    );
  });

  it("leaves all nodes healthy, and the upgrade done", async () => {
    await timed("all Ready", () => allReady(5));
    const { controlPlane } = JSON.parse(await must(["status", "-o", "json"])) as ClusterStatus;
    expect(controlPlane.voters.filter(({ healthy }) => healthy)).to.have.length(3);
    const report = await upgradeStatus();
    expect(report).to.include({ wanted: version, state: "done" });
    await must(["audit", "verify"]);
    const auditEntry = new RegExp(`runs Kubernetes ${version}`, "g");
    await timed(
      "the audit log has every node",
      async () => (await must(["audit"])).match(auditEntry)?.length === 5,
    );
  });

  it("changes nothing when it is requested again", async () => {
    const pids = await Promise.all(machines.servers.map(pidsOf));
    const { exitCode } = await server().exec([
      "cluster-os",
      "upgrade",
      "kubernetes",
      remotePackage(),
      "--yes",
    ]);
    expect(exitCode).to.equal(0);
    expect(await Promise.all(machines.servers.map(pidsOf))).to.deep.equal(pids);
  });

  it("rejects a downgrade", async () => {
    const older = await copyToMachine(server(), (await releasedKubernetes()).file);
    const { exitCode, stderr } = await server().exec(["cluster-os", "upgrade", "kubernetes", older]);
    expect(exitCode).to.equal(1);
    expect(stderr).to.include("cannot be downgraded");
  });

  it("a node keeps the new version after a power cut", async () => {
    const [machine] = machines.servers.slice(-1) as [Machine];
    await must(["kill", machine.name]);
    await must(["start", machine.name]);
    const isServing = async (): Promise<boolean> =>
      (await machine.exec(["pidof", "kube-apiserver"])).exitCode === 0;
    await timed("its API server runs", isServing, 4 * MINUTE_MS);
    await timed("all Ready", () => allReady(5), 4 * MINUTE_MS);
    expect([...(await kubeletVersions()).values()]).to.deep.equal(Array<string>(5).fill(version));
  });

  it("recovers from the snapshot before the first step, and gets three servers again", async () => {
    const [snapshot = ""] = await snapshotsSinceStart();
    const [, ...others] = machines.servers;
    await must(["kubectl", "create", "configmap", "after-the-upgrade"]);
    for (const { name } of others) await must(["kill", name]);
    const recover = ["recover", server().name, "--from", snapshot, "--yes"];
    await timed("the recovery", async () => (await clusterOs(recover)).exitCode === 0, 5 * MINUTE_MS);
    await timed("three voters", async () => (await etcdVoters(server().number)).length === 3, 8 * MINUTE_MS);
    for (const { name } of others) await must(["start", name]);
    await timed("all Ready", () => allReady(5), 5 * MINUTE_MS);
    await waitForKubeProxy(version, 5);
    expect((await clusterOs(["kubectl", "get", "configmap", "after-the-upgrade"])).stderr).to.include(
      "NotFound",
    );
    expect((await pod("greeter")).metadata.uid).to.equal(earlier[0]?.metadata.uid);
    await timed("the restored upgrade is done", async () => (await upgradeStatus()).state === "done");
    for (const machine of await lab.machines())
      expect(await machine.run(["cat", "/usr/lib/cluster-os/kubernetes/version"])).to.equal(`${version}\n`);
  });

  /** The names of the snapshots since the upgrade started, oldest first. With three servers, each has them all. */
  async function snapshotsSinceStart(): Promise<readonly string[]> {
    const names = (await server().run(["ls", SNAPSHOTS])).match(/^\d+T\d+Z(?=\.snapshot$)/gm) ?? [];
    return names.filter((name) => name >= startedAt).sort();
  }

  /** Returns kubeadm's ClusterConfiguration, which all servers share. */
  async function configuration(): Promise<string> {
    const found = await kubectlJson<{ readonly data: { readonly ClusterConfiguration: string } }>(
      ...["get", "configmap", "kubeadm-config", "--namespace=kube-system"],
    );
    return found.data.ClusterConfiguration;
  }

  function server(): Machine {
    return machines.servers[0] ?? expect.fail("no server");
  }

  function remotePackage(): string {
    return `/root/${basename(file)}`;
  }

  /** Records the order in which the nodes finish, and which machines have a component down at the same time. */
  async function watch(order: string[], signal: AbortSignal): Promise<void> {
    // Poll once more after the abort, because the last node may have finished since the previous poll.
    for (let isLast = false; !isLast;) {
      isLast = signal.aborted;
      const now = await kubeletVersions().catch(() => new Map<string, string>());
      for (const [name, running] of now) if (running === version && !order.includes(name)) order.push(name);
      const down = await Promise.all([
        ...machines.servers.map((machine) => ifNotRunning(machine, "kube-apiserver")),
        ...[...machines.servers, machines.worker].map((machine) => ifNotRunning(machine, "kubelet")),
      ]);
      const names = [...new Set(down.flat())];
      if (names.length > 0) changing.add(names.join(" "));
      if (!isLast) await delay(1000);
    }
  }
});

/** Returns the machine's name if the process does not run on it. */
async function ifNotRunning(machine: Machine, program: string): Promise<readonly string[]> {
  return (await machine.exec(["pidof", program])).exitCode === 0 ? [] : [machine.name];
}

async function applyExample(): Promise<void> {
  await must(["kubectl", "apply", "--filename=-"], { input: await readFile(EXAMPLE, "utf8") });
}

async function pod(name: string): Promise<Pod> {
  return kubectlJson<Pod>("get", "pod", name);
}

async function pidsOf(machine: Machine): Promise<string> {
  return machine.run([
    "pidof",
    "etcd",
    "kube-apiserver",
    "kube-controller-manager",
    "kube-scheduler",
    "kubelet",
  ]);
}

/** Writes to the API sequentially until it is stopped. */
class Writer {
  #written = 0;
  #failed = 0;
  #longestGapMs = 0;
  #isStopped = false;
  readonly #run: Promise<void>;

  constructor() {
    this.#run = this.#write();
  }

  get totals(): { readonly written: number; readonly failed: number; readonly longestGapMs: number } {
    return { written: this.#written, failed: this.#failed, longestGapMs: this.#longestGapMs };
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#run;
  }

  async #write(): Promise<void> {
    await clusterOs(["kubectl", "create", "configmap", "upgrade-writes"]);
    let last = performance.now();
    while (!this.#isStopped) {
      const args = ["annotate", "--overwrite", "configmap", "upgrade-writes", `at=${this.#written}`];
      const { exitCode } = await clusterOs(["kubectl", "--request-timeout=5s", ...args]);
      if (exitCode !== 0) this.#failed += 1;
      else {
        this.#written += 1;
        this.#longestGapMs = Math.max(this.#longestGapMs, performance.now() - last);
        last = performance.now();
      }
    }
  }
}
