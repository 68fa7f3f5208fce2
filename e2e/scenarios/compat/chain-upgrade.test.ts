/** Released code does not skip a version, so 0.1.0 reaches this checkout through the last release's bundle. */
import { SECOND_RELEASE } from "@cluster-os/tools/released-packages";
import { expect } from "chai";
import { MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";
import { EVERY_FEATURE, FeatureCluster, itKeepsDataAndWork, itRunsNewWork } from "./feature-cluster.ts";
import { Rollout, upgradeCommand } from "./rollout.ts";

const cluster = scenario({ ...EVERY_FEATURE, minutes: 60 }, FeatureCluster);

describe(`a cluster of release ${SECOND_RELEASE.commit.slice(0, 7)} with every feature installs two bundles`, function () {
  this.timeout(50 * MINUTE_MS);

  before("a user stores data and starts work in every feature of the release", async function () {
    // Without a cache, the builds compile Kubernetes.
    this.timeout(150 * MINUTE_MS);
    await cluster.bootWithData(SECOND_RELEASE);
    await cluster.data.startJob();
  });

  after(tearDownLab);

  it("rejects the checkout's bundle, and names the version to install first", async () => {
    const { machine } = cluster.first;
    const { exitCode, stderr } = await machine.exec(await upgradeCommand(machine, cluster.builds.current));
    expect(exitCode, stderr).to.equal(1);
    expect(stderr.replaceAll(/\s+/g, " ")).to.include("upgrade to 0.2 first");
  });

  for (const version of ["last", "current"] as const) {
    describe(`after the bundle of the ${version} version`, () => {
      before(() =>
        cluster.advance(async () => (await Rollout.start(cluster.lab, cluster.builds[version])).finish()),
      );
      it("everything runs that version, and is healthy", () => cluster.expectBuild(cluster.builds[version]));
      itKeepsDataAndWork(cluster);
      if (version === "current") itRunsNewWork(cluster);
    });
  }
});
