/** The upgrade as an administrator does it: the release's own `cluster-os upgrade` installs a bundle of this checkout. */
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NETBOOT_ADOPTED_MARKER, NETBOOT_STATE_DIRECTORY } from "@cluster-os/api";
import { LAST_RELEASE } from "@cluster-os/tools/released-packages";
import { waitUntilHealthy } from "../../support/health.ts";
import { installPackages } from "../../support/packages.ts";
import { MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";
import { serveSftp } from "../data-safety/lan-sftp.ts";
import { setUpBackups } from "../data-safety/restore-evidence.ts";
import {
  EVERY_FEATURE,
  FeatureCluster,
  itKeepsData,
  itKeepsDataAndWork,
  itRunsNewWork,
} from "./feature-cluster.ts";
import { expectOnlyDependenciesAdded, removeNewPackages } from "./new-dependencies.ts";
import { Project } from "./project.ts";
import { expectInstalled, followingServer } from "./released-cluster.ts";
import { Rollout } from "./rollout.ts";
import { expectInstallerOffered, storeInstaller } from "./stored-installer.ts";

const cluster = scenario({ ...EVERY_FEATURE, minutes: 60 }, FeatureCluster);

function itKeeps(whose: string, project: Project): void {
  it(`${whose} group has its folder, quota and SLURM account`, () => project.expectGroup());
  it(`${whose} loans are the same jobs`, () => project.expectLoans());
  it(`${whose} snapshot has the deleted file`, () => project.expectSnapshot());
  it(`${whose} backup restores on every node`, () => project.expectBackup());
}

describe(`a cluster of release ${LAST_RELEASE.commit.slice(0, 7)} with every feature installs a bundle`, function () {
  this.timeout(50 * MINUTE_MS);

  const { lab } = cluster;
  const [earlier, later] = [new Project(), new Project()];
  const backupTarget = new AsyncDisposableStack();
  let rollout: Rollout | undefined;
  const upgrade = async (): Promise<Rollout> =>
    (rollout ??= await Rollout.start(lab, cluster.builds.current));

  before("users store data and start work in every feature of the release", async function () {
    // Without a cache, the build compiles Kubernetes.
    this.timeout(150 * MINUTE_MS);
    await cluster.bootWithData(LAST_RELEASE);
    await Promise.all(cluster.machines.map(removeNewPackages));
    const { path } = backupTarget.use(await mkdtempDisposable(join(tmpdir(), "cluster-os-backups-")));
    await setUpBackups(cluster.first.machine, backupTarget.use(await serveSftp(lab, path)));
    await earlier.create(cluster.nodes);
    await storeInstaller(cluster.first.machine);
    await cluster.data.startJob();
  });

  after(() => backupTarget.disposeAsync());
  after(tearDownLab);

  describe("after a node has run the new version for two minutes, and rolled back", () => {
    before(() =>
      cluster.advance(async () =>
        (await Rollout.start(lab, cluster.builds.current, "--timeout", "120")).cancelAndRollBack(),
      ),
    );
    it("everything runs the release, and is healthy", () => cluster.expectBuild(cluster.builds.last));
    itKeepsDataAndWork(cluster);
    itKeeps("the release's", earlier);
  });

  // The hub changes to the new build when most nodes have it, and the other operators when the leader has.
  for (const count of [1, 2]) {
    describe(`with ${count} of ${EVERY_FEATURE.nodes} nodes upgraded`, () => {
      before(() => cluster.advance(async () => (await upgrade()).advanceTo(count)));
      itKeepsDataAndWork(cluster);
      it("the loans are the same jobs", () => earlier.expectLoans());
    });
  }

  describe("after the upgrade", () => {
    before(() => cluster.advance(async () => (await upgrade()).finish()));
    it("everything runs the new version, and is healthy", () => cluster.expectBuild(cluster.builds.current));
    itKeepsDataAndWork(cluster);
    itKeeps("the release's", earlier);
    it("a server adopts the release's installer by itself, and every node offers it", async () => {
      const isAdopted = ["test", "-e", join(NETBOOT_STATE_DIRECTORY, NETBOOT_ADOPTED_MARKER)];
      await cluster.eventually("the adoption", () => cluster.first.machine.run(isAdopted));
      await expectInstallerOffered(cluster.machines);
    });
    it("the bundle has brought the new dependencies, and no recommended tool", () =>
      Promise.all(cluster.machines.map(expectOnlyDependenciesAdded)));
    it("a time zone reaches the running job", () => cluster.data.expectNewTimeZone());
    itRunsNewWork(cluster);
    it("the new version stores a group, loans, a snapshot and a backup", () => later.create(cluster.nodes));
  });

  describe("after a server has returned to the release's packages", () => {
    before(() =>
      cluster.advance(async () => {
        const server = await followingServer(lab);
        await installPackages(server, cluster.builds.last.debs);
        await expectInstalled(server, cluster.builds.last);
        await waitUntilHealthy(lab);
      }),
    );
    it("every node has its identity", () => cluster.expectIdentities());
    itKeepsData(cluster);
    itKeeps("the new version's", later);
    it("every node offers the installer", () => expectInstallerOffered(cluster.machines));
    it("a job on every node uses the environment that the new version built", () =>
      cluster.data.expectNewJob());
  });
});
