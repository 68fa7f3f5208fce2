import type { ClusterStatus } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import {
  bootWithReleasedKubernetes,
  buildKubernetes,
  copyToMachine,
  kubeletVersions,
  NEXT,
  upgradeStatus,
  type KubernetesPackage,
} from "../../support/kubernetes-upgrade.ts";
import { allReady, clusterNodes } from "../../support/nodes.ts";
import { MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";

const cluster = scenario({ nodes: 3, minutes: 20, diskGib: 8 });

describe(`a server that loses power during an upgrade of Kubernetes to ${NEXT}`, function () {
  this.timeout(30 * MINUTE_MS);

  const { lab } = cluster;
  let target: KubernetesPackage;
  let machines: readonly Machine[];
  let victim: Machine | undefined;

  before("three machines boot, and the package of the next version is built", async function () {
    this.timeout(40 * MINUTE_MS);
    target = await buildKubernetes(NEXT);
    await bootWithReleasedKubernetes(cluster);
    machines = await lab.machines();
  });

  after(tearDownLab);

  it("is cut off while kubeadm upgrades its control plane", async () => {
    const [first] = machines;
    const path = first && (await copyToMachine(first, target.file));
    // The command prints progress until the upgrade is done or its own node loses power. The request is stored in the API.
    void first?.exec(["cluster-os", "upgrade", "kubernetes", path ?? "", "--yes"]).catch(() => undefined);
    await timed(
      "kubeadm runs",
      async () => (victim = await findUpgradingServer()) !== undefined,
      10 * MINUTE_MS,
    );
    await must(["kill", failedServer().name]);
  });

  it("blocks the upgrade, while the other servers keep running", async () => {
    await timed("the API responds", async () => (await clusterNodes()).length === 3);
    expect((await upgradeStatus()).state).to.be.oneOf(["upgrading", "waiting"]);
    expect([...(await kubeletVersions()).values()]).to.not.include(target.version);
  });

  it("resumes its upgrade when it returns, and the others follow", async () => {
    await must(["start", failedServer().name]);
    const isDone = async (): Promise<boolean> => (await upgradeStatus()).state === "done";
    await timed("the upgrade is done", isDone, 20 * MINUTE_MS);
    expect([...(await kubeletVersions()).values()]).to.deep.equal(Array<string>(3).fill(target.version));
    await timed("all Ready", () => allReady(3));
    const { controlPlane } = JSON.parse(await must(["status", "-o", "json"])) as ClusterStatus;
    expect(controlPlane.voters.filter(({ healthy }) => healthy)).to.have.length(3);
    await must(["audit", "verify"]);
  });

  /** Returns the machine on which kubeadm runs and the upgrade record has been written. */
  async function findUpgradingServer(): Promise<Machine | undefined> {
    for (const machine of machines) {
      const isUpgrading = ["sh", "-c", "pidof kubeadm && test -s /etc/kubernetes/pki/upgrade.json"];
      if ((await machine.exec(isUpgrading)).exitCode === 0) return machine;
    }
    return undefined;
  }

  function failedServer(): Machine {
    return victim ?? expect.fail("no server was upgrading");
  }
});
