/** The steps and checks that the upgrades of clusters with every feature share. */
import { Cluster } from "@cluster-os/lab-cluster";
import type { Release } from "@cluster-os/tools/released-packages";
import { expect } from "chai";
import { expectCondition } from "../../support/jupyter.ts";
import { allReady } from "../../support/nodes.ts";
import { MINUTE_MS } from "../../support/scenario.ts";
import { isRedundant } from "../../support/storage.ts";
import { bootRelease, identities, waitForBuild, type Build, type Builds } from "./released-cluster.ts";
import { printAttempts } from "./rollout.ts";
import { UserData } from "./user-data.ts";

export const EVERY_FEATURE = {
  nodes: 3,
  features: "all",
  capabilities: ["host-files"],
  timeoutScale: 3,
  waits: { atLeastMs: 6 * MINUTE_MS, everyMs: 2000, outageMs: 4 * MINUTE_MS },
  diskGib: 36,
} as const;

export class FeatureCluster extends Cluster {
  #builds: Builds | undefined;
  #data: UserData | undefined;
  #identities: unknown;
  #hasStalled = false;

  get builds(): Builds {
    return this.#builds ?? expect.fail("the release has not booted");
  }

  get data(): UserData {
    return this.#data ?? expect.fail("the user has no data");
  }

  async bootWithData(release: Release): Promise<void> {
    this.#builds = await bootRelease(this, release);
    await this.findNodes();
    this.#identities = await identities(this.lab);
    this.#data = await UserData.create(this.lab);
    await this.timed("three replicas of every file", isRedundant);
  }

  /** A failed check does not abort the scenario, but a failed step of the upgrade fails the later steps immediately. */
  async advance(step: () => Promise<unknown>): Promise<void> {
    expect(this.#hasStalled, "an earlier step of the upgrade failed").to.equal(false);
    await step().catch(async (error: unknown) => {
      this.#hasStalled = true;
      await printAttempts(this.lab);
      throw error;
    });
  }

  /** The nodes, the operators and the hub run this build, and the cluster is healthy. */
  async expectBuild(build: Build): Promise<void> {
    await waitForBuild(this.lab, build);
    for (const type of ["Released", "Ready"])
      await this.eventually(`the hub is ${type}`, () => expectCondition(type, "True"));
    await this.timed("three replicas of every file", isRedundant);
    await this.expectIdentities();
  }

  async expectIdentities(): Promise<void> {
    expect(await identities(this.lab)).to.deep.equal(this.#identities);
  }
}

export function itKeepsData(cluster: FeatureCluster): void {
  it("every node is Ready", () => cluster.timed("all Ready", () => allReady(cluster.size)));
  it("the files in /home are intact and writable on every node", () => cluster.data.expectFiles());
  it("the pod still runs, and reads its volume", () => cluster.data.expectVolume());
  it("the accounting record is there", () => cluster.data.expectAccounting());
}

export function itKeepsDataAndWork(cluster: FeatureCluster): void {
  itKeepsData(cluster);
  it("the job still runs, and uses the environment on every node", () =>
    cluster.data.expectJobAndEnvironment());
  it("the password logs in, and the notebook has its state", () => cluster.data.expectNotebook());
}

/** These stop the job and the notebook that ran through the upgrade. */
export function itRunsNewWork(cluster: FeatureCluster): void {
  it("a new pod reads the volume", () => cluster.data.expectNewPodReadsVolume());
  it("accounting records the end of the job, and a new job uses a new build", () =>
    cluster.data.expectNewJobAndBuild());
  it("a new group gets a SLURM account", () => cluster.data.expectNewGroup());
  it("new notebooks run a cell and export a PDF in a pod and in a SLURM job", () =>
    cluster.data.expectNewNotebooks());
}
