/** The upgrade as an administrator does it: the release's own `cluster-os upgrade` installs a bundle of this checkout. */
import { expect } from "chai";
import { execa } from "execa";
import { kubectl } from "../../support/cluster-os.ts";
import { expectCondition } from "../../support/jupyter.ts";
import { allReady, clusterNodes } from "../../support/nodes.ts";
import { eventually, MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { isRedundant } from "../../support/storage.ts";
import { waitUntilHealthy } from "../../support/health.ts";
import { bootRelease, expectNewPodsOnly, identities } from "./released-cluster.ts";
import { LAST_RELEASE, packagesOf } from "@cluster-os/tools/released-packages";
import { printAttempts, Rollout } from "./rollout.ts";
import { UserData } from "./user-data.ts";

const NODES = 3;

const cluster = scenario({
  nodes: NODES,
  features: "all",
  capabilities: ["host-files"],
  waits: { atLeastMs: 6 * MINUTE_MS, everyMs: 2000, outageMs: 4 * MINUTE_MS },
  minutes: 45,
  diskGib: 24,
});

describe(`a cluster of release ${LAST_RELEASE.commit.slice(0, 7)} with every feature installs a bundle`, function () {
  this.timeout(25 * MINUTE_MS);

  const { lab } = cluster;
  let debs: readonly string[];
  let identitiesBefore: unknown;
  let data: UserData;
  let rollout: Rollout;
  let hasStalled = false;

  before("three nodes boot with the released packages", async function () {
    // Without a cache, the build compiles Kubernetes.
    this.timeout(120 * MINUTE_MS);
    ({ current: debs } = await bootRelease(lab, LAST_RELEASE, NODES, "timeoutScale: 3"));
    identitiesBefore = await identities(lab);
  });

  before("a user stores data and starts work in every feature", async () => {
    data = await UserData.create(lab);
    await timed("three replicas of every file", isRedundant);
  });

  before("the upgrade starts", async () => {
    rollout = await Rollout.start(lab, await lab.machine(1), debs);
  });

  after(tearDownLab);

  /** A failed check does not abort the scenario, but a failed step of the upgrade fails the later steps immediately. */
  async function advance(step: () => Promise<unknown>): Promise<void> {
    expect(hasStalled, "an earlier step of the upgrade failed").to.equal(false);
    await step().catch(async (error: unknown) => {
      hasStalled = true;
      await printAttempts(lab);
      throw error;
    });
  }

  function itKeepsEverything(): void {
    it("every node is Ready", () => timed("all Ready", () => allReady(NODES)));
    it("the files in /home are intact and writable on every node", () => data.expectFiles());
    it("the pod still runs, and reads its volume", () => data.expectVolume());
    it("the job still runs, and uses the environment on every node", () => data.expectJobAndEnvironment());
    it("the accounting record is there", () => data.expectAccounting());
    it("the password logs in, and the notebook has its state", () => data.expectNotebook());
  }

  // The hub changes to the new build when most nodes have it, and the other operators when the leader has.
  for (const count of [1, 2]) {
    describe(`with ${count} of ${NODES} nodes upgraded`, () => {
      before(() => advance(() => rollout.advanceTo(count)));
      itKeepsEverything();
    });
  }

  describe("after the upgrade", () => {
    before(() =>
      advance(async () => {
        const output = await rollout.finish();
        console.log(output.trimEnd().replaceAll(/^/gm, "        "));
        expect(output).to.include(`(done, ${NODES} of ${NODES} nodes)`);
      }),
    );

    it("every node has all new packages, and reports the version of the bundle", async () => {
      const query = ["dpkg-query", "--show", "--showformat=${db:Status-Status} ${Version}\n"];
      const expected = await Promise.all(debs.map(versionOf));
      const version = expected[packagesOf(LAST_RELEASE).indexOf("cluster-os")];
      for (const machine of await lab.machines()) {
        const installed = await Promise.all(
          packagesOf(LAST_RELEASE).map((name) => machine.run([...query, name])),
        );
        expect(installed, machine.name).to.deep.equal(expected.map((one) => `installed ${one}\n`));
        expect(await machine.run(["cluster-os", "version"])).to.equal(`${version}\n`);
      }
      await eventually("the versions of the nodes and of the cluster's objects", async () => {
        const reported = (await clusterNodes()).map(({ status }) => status?.versions?.clusterOs);
        expect(reported).to.deep.equal(Array<unknown>(NODES).fill(version));
        const record = ["configmap", "cluster-os-installed", "--namespace=cluster-os"];
        expect(await kubectl("get", ...record, "--output=jsonpath={.data.version}")).to.equal(version);
      });
    });

    it("the new operators and the new hub run, and the cluster is healthy", async () => {
      await eventually("only new pods", expectNewPodsOnly, 10 * MINUTE_MS);
      for (const type of ["Released", "Ready"])
        await eventually(`the hub is ${type}`, () => expectCondition(type, "True"));
      await timed("three replicas of every file", isRedundant);
      await waitUntilHealthy(lab);
      expect(await identities(lab)).to.deep.equal(identitiesBefore);
    });

    itKeepsEverything();
    it("a new pod reads the volume", () => data.expectNewPodReadsVolume());
    it("accounting records the end of the job, and a new job uses a new build", () =>
      data.expectNewJobAndBuild());
    it("a new group gets a SLURM account", () => data.expectNewGroup());
    it("new notebooks run a cell in a pod and in a SLURM job", () => data.expectNewNotebooks());
  });
});

async function versionOf(deb: string): Promise<string> {
  return (await execa("dpkg-deb", ["--field", deb, "Version"])).stdout;
}
