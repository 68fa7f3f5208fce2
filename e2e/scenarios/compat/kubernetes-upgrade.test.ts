/** The way from the last release to the Kubernetes of new clusters: the checkout's bundle, and then every minor version. */
import { LAST_RELEASE } from "@cluster-os/tools/released-packages";
import { expect } from "chai";
import {
  buildKubernetes,
  copyToMachine,
  kubeletVersions,
  releasedKubernetes,
  STEPS,
  waitForKubeProxy,
  type KubernetesPackage,
} from "../../support/kubernetes-upgrade.ts";
import { waitUntilHealthy } from "../../support/health.ts";
import { MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";
import { WriteStream } from "../../support/write-stream.ts";
import { EVERY_FEATURE, FeatureCluster, itKeepsDataAndWork, itRunsNewWork } from "./feature-cluster.ts";
import { Rollout } from "./rollout.ts";

const cluster = scenario({ ...EVERY_FEATURE, minutes: 55 }, FeatureCluster);

describe(`a cluster of release ${LAST_RELEASE.commit.slice(0, 7)} with every feature gets the new Kubernetes`, function () {
  this.timeout(90 * MINUTE_MS);

  const { lab } = cluster;
  const steps: KubernetesPackage[] = [];
  let newest: KubernetesPackage;
  let writes: WriteStream;

  before("a job, a notebook and an API writer run on the release", async function () {
    // Without a cache, the builds compile four versions of Kubernetes.
    this.timeout(180 * MINUTE_MS);
    for (const minor of STEPS) steps.push(await buildKubernetes(minor));
    newest = await buildKubernetes();
    await cluster.bootWithData(LAST_RELEASE);
    await cluster.data.startJob();
    const { machine } = cluster.first;
    writes = await WriteStream.start({ from: machine, server: machine, namespace: "writes", perSecond: 1 });
  });

  after(tearDownLab);

  describe("after the bundle", () => {
    before(() => cluster.advance(async () => (await Rollout.start(lab, cluster.builds.current)).finish()));
    it("everything runs the new version, on the release's Kubernetes", async () => {
      await cluster.expectBuild(cluster.builds.current);
      await expectKubernetes(await releasedKubernetes());
    });
    itKeepsDataAndWork(cluster);
  });

  describe("after one call of upgrade kubernetes", () => {
    before(() =>
      cluster.advance(async () => {
        const { machine } = cluster.first;
        for (const { file } of steps) await copyToMachine(machine, file);
        const path = await copyToMachine(machine, newest.file);
        const output = await machine.run(["cluster-os", "upgrade", "kubernetes", path, "--yes"]);
        console.log(output.trimEnd().replaceAll(/^/gm, "        "));
      }),
    );
    it("every node runs the new Kubernetes, and is healthy", async () => {
      await expectKubernetes(newest);
      await waitUntilHealthy(lab);
      await cluster.expectIdentities();
    });
    it("every acknowledged write is there", async () => {
      const result = await writes.stop();
      const { acknowledged, failed, longestGapMs } = result;
      console.log(
        `        (${acknowledged.length} writes, failed: ${JSON.stringify(failed)}, longest gap ${longestGapMs.toFixed(0)} ms)`,
      );
      expect(acknowledged).to.have.length.above(result.seconds / 2);
      expect(await writes.missing(result)).to.deep.equal([]);
    });
    itKeepsDataAndWork(cluster);
    itRunsNewWork(cluster);
  });
});

async function expectKubernetes({ version }: KubernetesPackage): Promise<void> {
  expect([...(await kubeletVersions()).values()]).to.deep.equal(Array<string>(cluster.size).fill(version));
  await waitForKubeProxy(version, cluster.size);
}
