import type { ClusterReportPayload } from "@cluster-os/admission";
import { MERGE_FROZEN_LABEL, MERGE_OBJECT, ABANDONED_ANNOTATION, NAMESPACE } from "@cluster-os/api";
import type { OtherCluster } from "@cluster-os/formation";
import { KubeClient, RESOURCES } from "@cluster-os/kube";
import { FakeApiServer, NO_FAULTS } from "@cluster-os/kube/testing";
import { seededRng, silentLogger, Timeouts, type Clock } from "@cluster-os/std";
import { expect } from "chai";
import { MergeController, type MergeStatus } from "../../src/server/merge/controller.ts";
import { MergeStateObject } from "../../src/server/merge/object.ts";
import { describeMergeStatus } from "../../src/server/merge/events.ts";

const NAME = { name: MERGE_OBJECT, namespace: NAMESPACE };

/** A cluster with its own API server and leader. What it publishes reaches the other cluster immediately. */
class SimulatedCluster implements AsyncDisposable {
  readonly id: string;
  readonly kube: KubeClient;
  readonly #fake: FakeApiServer;
  readonly #clock: Clock;
  readonly results: MergeStatus["kind"][] = [];
  use: string | undefined;
  nodes = 2;
  needsApproval = false;
  discovered: OtherCluster[] = [];
  published: ClusterReportPayload | undefined;
  mergedInto: string | undefined;
  wasUnused: boolean | undefined;
  /** How often the cluster's usage was checked. */
  usageChecks = 0;
  /** Runs during each usage check. */
  duringUsageCheck: () => Promise<unknown> = () => Promise.resolve();
  controller: MergeController;

  private constructor(id: string, fake: FakeApiServer, clock: Clock) {
    this.id = id.repeat(32);
    this.#fake = fake;
    this.#clock = clock;
    this.kube = new KubeClient(fake.connection, { userAgent: "test" });
    this.controller = this.lead();
  }

  static async start(id: string, clock: Clock): Promise<SimulatedCluster> {
    return new SimulatedCluster(id, await FakeApiServer.start(Object.values(RESOURCES)), clock);
  }

  /** Simulates a change of leader. */
  lead(): MergeController {
    this.controller = new MergeController({
      clusterId: this.id,
      object: new MergeStateObject(this.kube),
      others: {
        discovered: () => this.discovered,
        announce: (report) => Promise.resolve(void (this.published = { clusterId: this.id, ...report })),
        dissolve: async (into, wasUnused) => {
          this.mergedInto = into;
          this.wasUnused = wasUnused;
        },
      },
      nodeCount: () => this.nodes,
      needsApproval: () => this.needsApproval,
      detectUsage: async () => {
        this.usageChecks += 1;
        const { use } = this;
        await this.duringUsageCheck();
        return use;
      },
      onStatus: (result) => Promise.resolve(void this.results.push(result.kind)),
      timeouts: Timeouts.DEFAULT,
      clock: this.#clock,
      rng: seededRng(this.results.length + 7),
      logger: silentLogger,
    });
    return this.controller;
  }

  discover({ id, published }: SimulatedCluster): void {
    this.discovered = [{ clusterId: id, ...(published && { standing: published }) }];
  }

  loseQuorum(): void {
    this.#fake.faults = { ...NO_FAULTS, request: () => ({ kind: "status", code: 503 }) };
  }

  async isFrozen(): Promise<boolean> {
    const object = await this.kube.find(RESOURCES.configMap, NAME);
    return object?.metadata.labels?.[MERGE_FROZEN_LABEL] !== undefined;
  }

  /** Marks the cluster as abandoned, as `cluster-os dissolve --yes` does. */
  async abandon(): Promise<void> {
    const annotations = { [ABANDONED_ANNOTATION]: "by-hand" };
    await this.kube.patch(RESOURCES.configMap, NAME, { metadata: { annotations } });
  }

  async isAbandoned(): Promise<boolean> {
    const object = await this.kube.find(RESOURCES.configMap, NAME);
    return object?.metadata.annotations?.[ABANDONED_ANNOTATION] !== undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.kube[Symbol.dispose]();
    await this.#fake[Symbol.asyncDispose]();
  }
}

describe("the leaders of two clusters that discover each other", () => {
  let now = 0;
  const clock: Clock = { now: () => now, wallTime: () => now };
  let left: SimulatedCluster;
  let right: SimulatedCluster;

  beforeEach(async () => {
    now = 0;
    left = await SimulatedCluster.start("a", clock);
    right = await SimulatedCluster.start("b", clock);
  });
  afterEach(async () => {
    await left[Symbol.asyncDispose]();
    await right[Symbol.asyncDispose]();
  });

  /** Runs reconcile passes on both leaders, two seconds apart, until `isDone` or for at most `passes`. */
  async function run(passes = 20, isDone = () => false): Promise<void> {
    for (let pass = 0; pass < passes && !isDone(); pass += 1) {
      left.discover(right);
      right.discover(left);
      await left.controller.round();
      await right.controller.round();
      now += 2_000;
    }
  }
  const IN_USE = ["unresponsive", "both-in-use"];
  const hasYielded = (): boolean => right.published?.decision?.kind === "yields";

  it("do not check usage while no other cluster is discovered", async () => {
    await left.controller.round();
    await left.controller.round();
    expect(left.usageChecks).to.equal(0);
  });

  it("freeze the unused cluster, and then merge it into the other", async () => {
    left.use = "Deployment default/web";
    await run(20, hasYielded);
    expect(await right.isFrozen()).to.equal(true);
    expect(right.mergedInto).to.equal(undefined);
    await run();
    expect([left.mergedInto, right.mergedInto]).to.deep.equal([undefined, left.id]);
    expect(right.wasUnused).to.equal(true);
    expect(left.results).to.deep.equal(["unresponsive", "meets", "takes-in"]);
    expect(right.results).to.deep.equal(["unresponsive", "yields", "merges"]);
  });

  it("keep both clusters while both are in use, and report it once; an administrator can abandon one", async () => {
    left.use = "Deployment default/web";
    right.use = "2 jobs of SLURM";
    await run();
    expect([left.results, right.results]).to.deep.equal([IN_USE, IN_USE]);
    expect(await left.isFrozen()).to.equal(false);
    await left.abandon();
    await run();
    expect([left.mergedInto, right.mergedInto]).to.deep.equal([right.id, undefined]);
    expect(left.wasUnused).to.equal(false);
    await left.lead().round();
    expect(left.wasUnused, "under the next leader").to.equal(false);
  });

  /** Simulates the much later discovery of a new, unused one-node cluster that accepts any merge. */
  async function meetAnother(cluster: SimulatedCluster): Promise<void> {
    const clusterId = "c".repeat(32);
    for (let pass = 0; pass < 10; pass += 1, now += 2_000) {
      const request = cluster.published?.decision;
      const response = request?.kind === "yields" && {
        decision: { kind: "stays", id: "9".repeat(16), other: cluster.id, answers: request.id } as const,
      };
      cluster.discovered = [{ clusterId, standing: { clusterId, isInUse: false, nodes: 1, ...response } }];
      await cluster.controller.round();
    }
  }

  const timings: readonly (readonly [when: string, advance: () => Promise<void>])[] = [
    ["before it yields", () => Promise.resolve()],
    ["while it yields", () => left.controller.round()],
  ];
  for (const [when, advance] of timings)
    it(`keep an abandoned cluster if the merge target becomes unresponsive ${when}`, async () => {
      left.use = "Deployment default/web";
      right.use = "2 jobs of SLURM";
      await run(4);
      await left.abandon();
      await advance();
      left.discovered = [{ clusterId: right.id }];
      await left.controller.round();
      expect(await left.isAbandoned()).to.equal(false);
      left.discovered = [];
      await left.controller.round();
      await meetAnother(left);
      expect(left.mergedInto).to.equal(undefined);
    });

  it("discard a request to abandon the cluster that was made while no other cluster was known", async () => {
    left.use = "Deployment default/web";
    await left.controller.round();
    await left.abandon();
    await left.controller.round();
    await meetAnother(left);
    expect([left.mergedInto, await left.isAbandoned()]).to.deep.equal([undefined, false]);
  });

  it("abandon a cluster only for the cluster that was known at the time of the request", async () => {
    left.use = "Deployment default/web";
    right.use = "2 jobs of SLURM";
    await run(4);
    await left.abandon();
    await left.controller.round();
    // The right cluster is unresponsive from here on.
    await meetAnother(left);
    expect(left.mergedInto).to.equal(undefined);
  });

  it("keep both clusters if admission needs approval, and report it; an administrator can abandon one", async () => {
    left.use = "Deployment default/web";
    left.needsApproval = true;
    await run();
    const host = left.id;
    expect(left.controller.status).to.deep.equal({ kind: "barred", other: right.id, host });
    expect(right.controller.status).to.deep.equal({ kind: "barred", other: left.id, host });
    expect(await right.isFrozen()).to.equal(false);
    await right.abandon();
    await run();
    expect([left.mergedInto, right.mergedInto]).to.deep.equal([undefined, left.id]);
  });

  it("lift the freeze if the cluster came into use first, or the other cluster is gone", async () => {
    left.use = "Deployment default/web";
    await run(20, hasYielded);
    right.use = "Pod default/late";
    await run();
    expect(right.mergedInto).to.equal(undefined);
    expect(await right.isFrozen()).to.equal(false);
    right.use = undefined;
    await run(20, hasYielded);
    right.discovered = [];
    await right.controller.round();
    expect(await right.isFrozen()).to.equal(false);
  });

  it("take no action on a cluster that publishes no state, such as one without quorum", async () => {
    left.discovered = [{ clusterId: right.id }];
    for (let pass = 0; pass < 10; pass += 1, now += 2_000) await left.controller.round();
    expect(left.results).to.deep.equal(["unresponsive"]);
    expect(await left.isFrozen()).to.equal(false);
  });

  it("treat unknown usage as in use, and withdraw an earlier decision", async () => {
    left.use = "Deployment default/web";
    await run(20, hasYielded);
    right.duringUsageCheck = () => Promise.reject(new Error("metrics.k8s.io/v1beta1 does not respond"));
    await run();
    expect(await right.isFrozen()).to.equal(false);
    expect(right.controller.status).to.deep.equal({
      kind: "both-in-use",
      other: left.id,
      use: "usage is unknown: metrics.k8s.io/v1beta1 does not respond",
    });
    right.duringUsageCheck = () => Promise.resolve();
    await run();
    expect(right.mergedInto).to.equal(left.id);
  });

  it("decide nothing while the API does not respond", async () => {
    left.use = "Deployment default/web";
    await run(1);
    const { published } = right;
    right.loseQuorum();
    await run(3);
    expect(right.published).to.equal(published);
  });

  it("resume a merge that the previous leader left unfinished", async () => {
    left.use = "Deployment default/web";
    await run(20, () => right.mergedInto !== undefined);
    right.mergedInto = undefined;
    right.discovered = [];
    await right.lead().round();
    expect(right.mergedInto).to.equal(left.id);
  });

  it("do not act on an observation from before another leader's decision", async () => {
    left.use = "Deployment default/web";
    await run(20, hasYielded);
    await run(4);
    // During the old leader's last usage check, a new leader finds the cluster in use and lifts the freeze.
    const late = right.controller;
    right.duringUsageCheck = async () => {
      right.duringUsageCheck = () => Promise.resolve();
      right.use = "Pod default/late";
      await right.lead().round();
    };
    now += 10_000;
    await late.round();
    expect(right.mergedInto).to.equal(undefined);
    expect(await right.isFrozen()).to.equal(false);
  });

  it("emit events whose notes fit the API's length limit", () => {
    const other = "c".repeat(32);
    const results: readonly MergeStatus[] = [
      { kind: "both-in-use", other, use: `Deployment default/${"x".repeat(253)}` },
      { kind: "barred", other, host: other },
      { kind: "yields", other },
      { kind: "merges", other },
      { kind: "takes-in", other },
      { kind: "unresponsive", other },
    ];
    for (const result of results) expect(describeMergeStatus(result).message.length).to.be.lessThan(1024);
  });
});
