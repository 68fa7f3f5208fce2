import type { Machine } from "@cluster-os/lab";
import { LAST_RELEASE, releasedPackages } from "@cluster-os/tools/released-packages";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { statusOf } from "../../support/health.ts";
import {
  bootWithReleasedKubernetes,
  buildKubernetes,
  copyToMachine,
  kubeletVersions,
  releasedKubernetes,
  upgradeStatus,
  waitForKubeProxy,
  type KubernetesPackage,
} from "../../support/kubernetes-upgrade.ts";
import { allReady, etcdVoters, nodeNameOf } from "../../support/nodes.ts";
import { keepJournalsIfFailed, MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { REPOSITORY } from "../compat/released-cluster.ts";

const VERSION_FILE = "/usr/lib/cluster-os/kubernetes/version";
const BOOTSTRAP = "cluster-os-bootstrap.service";

const cluster = scenario({ nodes: 1, minutes: 12, diskGib: 10 });

describe("a PC that was installed with another Kubernetes version", function () {
  this.timeout(15 * MINUTE_MS);

  const { lab } = cluster;
  let newest: KubernetesPackage;

  before("the package of the newest version is built", async function () {
    this.timeout(60 * MINUTE_MS);
    newest = await buildKubernetes();
  });

  after(tearDownLab);

  describe("in an older cluster", () => {
    let version = "";
    let server: Machine;
    let blocked: Machine;

    before("one server boots", async () => {
      await bootWithReleasedKubernetes(cluster);
      server = await lab.machine(1);
      version = (await server.run(["cat", VERSION_FILE])).trim();
      await requireApproval();
    });

    it("installs the cluster's version, which a server rebuilds, and joins", async () => {
      await addPc([newest.file]);
      await expectCluster(version, 2);
    });

    it("says what to do while no server can supply the package, and has changed nothing", async () => {
      // As between the installation of a package and the upgrade to it.
      await server.run(["dd", `of=${VERSION_FILE}`, "status=none"], { stdin: Buffer.from("v1.99.0\n") });
      blocked = await addPc([newest.file]);
      const problem = async () =>
        (await statusOf(blocked)).problems.find(({ kind }) => kind === "kubernetes-version");
      await timed("it reports the problem", async () => (await problem()) !== undefined, 2 * MINUTE_MS);
      expect((await blocked.exec(["cluster-os", "status"])).stdout).to.include(`the cluster runs ${version}`);
      expect((await kubeletVersions()).size).to.equal(2);
      expect(await blocked.run(["cat", VERSION_FILE])).to.equal(`${newest.version}\n`);
    });

    it("joins once a server can, and may become a server itself", async () => {
      await server.run(["dd", `of=${VERSION_FILE}`, "status=none"], { stdin: Buffer.from(`${version}\n`) });
      await expectCluster(version, 3);
      await timed("three voters", async () => (await etcdVoters(1)).length === 3, 5 * MINUTE_MS);
      expect((await statusOf(blocked)).problems).to.deep.equal([]);
    });
  });

  describe("in a new cluster of the newest version", () => {
    before(keepJournalsIfFailed);
    before("one server boots", async () => {
      await cluster.boot();
      await requireApproval();
    });

    it("installs the cluster's version before it joins", async () => {
      await addPc([(await releasedKubernetes()).file]);
      await expectCluster(newest.version, 2);
      expect((await upgradeStatus()).state).to.equal("none");
    });

    it("is upgraded after it has joined, if it runs Cluster-OS 0.2.0", async () => {
      // Three nodes would all become servers.
      await must([
        "kubectl",
        "patch",
        "clusterconfiguration",
        "cluster",
        "--type=merge",
        '--patch={"spec":{"servers":{"maximum":1}}}',
      ]);
      await addPc(await releasedPackages(REPOSITORY, { ...LAST_RELEASE, features: [] }));
      await expectCluster(newest.version, 3);
      await timed("the upgrade is done", async () => (await upgradeStatus()).state === "done");
    });
  });

  /** Boots a machine, and gives it these packages while it waits for approval. */
  async function addPc(debs: readonly string[]): Promise<Machine> {
    const machine = await lab.add(
      await must(["shell", "m1", "--", "cat", "/etc/cluster-os/cluster-os.yaml"]),
    );
    let name = "";
    await timed("it waits", async () => {
      name = await nodeNameOf(machine.number).catch(() => "");
      return name.startsWith("n-") && (await must(["pending"])).includes(name);
    });
    await machine.run(["systemctl", "stop", BOOTSTRAP]);
    const paths: string[] = [];
    for (const deb of debs) paths.push(await copyToMachine(machine, deb));
    await machine.run(["dpkg", "--force-confold", "--install", ...paths]);
    await machine.run(["systemctl", "start", BOOTSTRAP]);
    await timed("it is approved", async () => (await cluster.clusterOs(["approve", name])).exitCode === 0);
    return machine;
  }
});

async function requireApproval(): Promise<void> {
  const patch = JSON.stringify({ spec: { admission: { mode: "Approve" } } });
  await must(["kubectl", "patch", "clusterconfiguration", "cluster", "--type=merge", `--patch=${patch}`]);
}

async function expectCluster(version: string, count: number): Promise<void> {
  const isUniform = async () =>
    [...(await kubeletVersions()).values()].join() === Array(count).fill(version).join();
  await timed(`${count} nodes run ${version}`, isUniform, 6 * MINUTE_MS);
  await timed("all Ready", () => allReady(count), 3 * MINUTE_MS);
  await waitForKubeProxy(version, count);
}
