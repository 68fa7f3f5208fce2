import type { StandingPayload } from "@cluster-os/admission";
import { MERGER_FROZEN_LABEL, MERGER_OBJECT, GIVEN_UP_ANNOTATION, NAMESPACE } from "@cluster-os/api";
import type { OtherCluster } from "@cluster-os/formation";
import { KubeClient, RESOURCES } from "@cluster-os/kube";
import { FakeApiServer, NO_FAULTS } from "@cluster-os/kube/testing";
import { seededRng, silentLogger, type Clock } from "@cluster-os/std";
import { expect } from "chai";
import { Merger, type MergerVerdict } from "../../src/server/merge/merger.ts";
import { MergerObject } from "../../src/server/merge/object.ts";
import { describeMerger } from "../../src/server/merge/events.ts";

const NAME = { name: MERGER_OBJECT, namespace: NAMESPACE };

/** A cluster with an API of its own, and its leading server; what it tells others arrives at once. */
class Side implements AsyncDisposable {
  readonly id: string;
  readonly kube: KubeClient;
  readonly #fake: FakeApiServer;
  readonly #clock: Clock;
  readonly verdicts: MergerVerdict["kind"][] = [];
  use: string | undefined;
  nodes = 2;
  needsApproval = false;
  heard: OtherCluster[] = [];
  said: StandingPayload | undefined;
  dissolvedInto: string | undefined;
  /** How often it was looked whether somebody uses the cluster. */
  looks = 0;
  /** Runs while it is looked. */
  meanwhile: () => Promise<unknown> = () => Promise.resolve();
  merger: Merger;

  private constructor(id: string, fake: FakeApiServer, clock: Clock) {
    this.id = id.repeat(32);
    this.#fake = fake;
    this.#clock = clock;
    this.kube = new KubeClient(fake.connection, { userAgent: "test" });
    this.merger = this.lead();
  }

  static async start(id: string, clock: Clock): Promise<Side> {
    return new Side(id, await FakeApiServer.start(Object.values(RESOURCES)), clock);
  }

  /** Another server leads. */
  lead(): Merger {
    this.merger = new Merger({
      clusterId: this.id,
      object: new MergerObject(this.kube),
      others: {
        heard: () => this.heard,
        tell: (standing) => Promise.resolve(void (this.said = { clusterId: this.id, ...standing })),
        dissolve: (into) => Promise.resolve(void (this.dissolvedInto = into)),
      },
      nodeCount: () => this.nodes,
      needsApproval: () => this.needsApproval,
      lookForUse: async () => {
        this.looks += 1;
        const { use } = this;
        await this.meanwhile();
        return use;
      },
      tell: (verdict) => Promise.resolve(void this.verdicts.push(verdict.kind)),
      patience: 1,
      clock: this.#clock,
      rng: seededRng(this.verdicts.length + 7),
      logger: silentLogger,
    });
    return this.merger;
  }

  hear({ id, said }: Side): void {
    this.heard = [{ clusterId: id, ...(said && { standing: said }) }];
  }

  loseQuorum(): void {
    this.#fake.faults = { ...NO_FAULTS, request: () => ({ kind: "status", code: 503 }) };
  }

  async isFrozen(): Promise<boolean> {
    const object = await this.kube.find(RESOURCES.configMap, NAME);
    return object?.metadata.labels?.[MERGER_FROZEN_LABEL] !== undefined;
  }

  /** As `cluster-os dissolve --yes` does. */
  async giveUp(): Promise<void> {
    const annotations = { [GIVEN_UP_ANNOTATION]: "by-hand" };
    await this.kube.patch(RESOURCES.configMap, NAME, { metadata: { annotations } });
  }

  async isGivenUp(): Promise<boolean> {
    const object = await this.kube.find(RESOURCES.configMap, NAME);
    return object?.metadata.annotations?.[GIVEN_UP_ANNOTATION] !== undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.kube[Symbol.dispose]();
    await this.#fake[Symbol.asyncDispose]();
  }
}

describe("the leading servers of two clusters that meet", () => {
  let now = 0;
  const clock: Clock = { now: () => now, wallTime: () => now };
  let left: Side;
  let right: Side;

  beforeEach(async () => {
    now = 0;
    left = await Side.start("a", clock);
    right = await Side.start("b", clock);
  });
  afterEach(async () => {
    await left[Symbol.asyncDispose]();
    await right[Symbol.asyncDispose]();
  });

  /** Rounds of both, two seconds apart, until the end or as long as it takes. */
  async function run(rounds = 20, isSo = () => false): Promise<void> {
    for (let round = 0; round < rounds && !isSo(); round += 1) {
      left.hear(right);
      right.hear(left);
      await left.merger.round();
      await right.merger.round();
      now += 2_000;
    }
  }
  const IN_USE = ["silent", "both-in-use"];
  const hasYielded = (): boolean => right.said?.decision?.kind === "yields";

  it("ask nothing of the API while no other cluster is heard", async () => {
    await left.merger.round();
    await left.merger.round();
    expect(left.looks).to.equal(0);
  });

  it("dissolve the one that nobody uses, and freeze it before", async () => {
    left.use = "Deployment default/web";
    await run(20, hasYielded);
    expect(await right.isFrozen()).to.equal(true);
    expect(right.dissolvedInto).to.equal(undefined);
    await run();
    expect([left.dissolvedInto, right.dissolvedInto]).to.deep.equal([undefined, left.id]);
    expect(left.verdicts).to.deep.equal(["silent", "meets", "takes-in"]);
    expect(right.verdicts).to.deep.equal(["silent", "yields", "dissolves"]);
  });

  it("leave both as they are while both are in use, and say so once; a person may give one up", async () => {
    left.use = "Deployment default/web";
    right.use = "2 jobs of SLURM";
    await run();
    expect([left.verdicts, right.verdicts]).to.deep.equal([IN_USE, IN_USE]);
    expect(await left.isFrozen()).to.equal(false);
    await left.giveUp();
    await run();
    expect([left.dissolvedInto, right.dissolvedInto]).to.deep.equal([right.id, undefined]);
  });

  /** Months later a fresh machine is met that nobody uses, and agrees to whatever it is asked. */
  async function meetAnother(side: Side): Promise<void> {
    const clusterId = "c".repeat(32);
    for (let round = 0; round < 10; round += 1, now += 2_000) {
      const asked = side.said?.decision;
      const answer = asked?.kind === "yields" && {
        decision: { kind: "stays", id: "9".repeat(16), other: side.id, answers: asked.id } as const,
      };
      side.heard = [{ clusterId, standing: { clusterId, isInUse: false, nodes: 1, ...answer } }];
      await side.merger.round();
    }
  }

  const given: readonly (readonly [when: string, since: () => Promise<void>])[] = [
    ["before it yields", () => Promise.resolve()],
    ["while it yields", () => left.merger.round()],
  ];
  for (const [when, since] of given)
    it(`keep a cluster that a person gave up for one that falls silent ${when}`, async () => {
      left.use = "Deployment default/web";
      right.use = "2 jobs of SLURM";
      await run(4);
      await left.giveUp();
      await since();
      left.heard = [{ clusterId: right.id }];
      await left.merger.round();
      expect(await left.isGivenUp()).to.equal(false);
      left.heard = [];
      await left.merger.round();
      await meetAnother(left);
      expect(left.dissolvedInto).to.equal(undefined);
    });

  it("forget what a person said while no other cluster was heard", async () => {
    left.use = "Deployment default/web";
    await left.merger.round();
    await left.giveUp();
    await left.merger.round();
    await meetAnother(left);
    expect([left.dissolvedInto, await left.isGivenUp()]).to.deep.equal([undefined, false]);
  });

  it("give a cluster up for the one that was met, and for no other", async () => {
    left.use = "Deployment default/web";
    right.use = "2 jobs of SLURM";
    await run(4);
    await left.giveUp();
    await left.merger.round();
    // That one is silent from now on.
    await meetAnother(left);
    expect(left.dissolvedInto).to.equal(undefined);
  });

  it("leave both as they are where a person decides who comes in, and say so; a person may give one up", async () => {
    left.use = "Deployment default/web";
    left.needsApproval = true;
    await run();
    const host = left.id;
    expect(left.merger.verdict).to.deep.equal({ kind: "barred", other: right.id, host });
    expect(right.merger.verdict).to.deep.equal({ kind: "barred", other: left.id, host });
    expect(await right.isFrozen()).to.equal(false);
    await right.giveUp();
    await run();
    expect([left.dissolvedInto, right.dissolvedInto]).to.deep.equal([undefined, left.id]);
  });

  it("lift the freeze when somebody was faster, or the other one is gone", async () => {
    left.use = "Deployment default/web";
    await run(20, hasYielded);
    right.use = "Pod default/late";
    await run();
    expect(right.dissolvedInto).to.equal(undefined);
    expect(await right.isFrozen()).to.equal(false);
    right.use = undefined;
    await run(20, hasYielded);
    right.heard = [];
    await right.merger.round();
    expect(await right.isFrozen()).to.equal(false);
  });

  it("do nothing about a cluster that says nothing, as one without a quorum does", async () => {
    left.heard = [{ clusterId: right.id }];
    for (let round = 0; round < 10; round += 1, now += 2_000) await left.merger.round();
    expect(left.verdicts).to.deep.equal(["silent"]);
    expect(await left.isFrozen()).to.equal(false);
  });

  it("count as in use what cannot be told, and take back what was decided before", async () => {
    left.use = "Deployment default/web";
    await run(20, hasYielded);
    right.meanwhile = () => Promise.reject(new Error("metrics.k8s.io/v1beta1 does not answer"));
    await run();
    expect(await right.isFrozen()).to.equal(false);
    expect(right.merger.verdict).to.deep.equal({
      kind: "both-in-use",
      other: left.id,
      use: "usage is unknown: metrics.k8s.io/v1beta1 does not answer",
    });
    right.meanwhile = () => Promise.resolve();
    await run();
    expect(right.dissolvedInto).to.equal(left.id);
  });

  it("decide nothing while the API does not answer", async () => {
    left.use = "Deployment default/web";
    await run(1);
    const { said } = right;
    right.loseQuorum();
    await run(3);
    expect(right.said).to.equal(said);
  });

  it("go on where the one before was cut off", async () => {
    left.use = "Deployment default/web";
    await run(20, () => right.dissolvedInto !== undefined);
    right.dissolvedInto = undefined;
    right.heard = [];
    await right.lead().round();
    expect(right.dissolvedInto).to.equal(left.id);
  });

  it("decide nothing on what they saw before another server decided", async () => {
    left.use = "Deployment default/web";
    await run(20, hasYielded);
    await run(4);
    // It is about to dissolve, and looks; meanwhile another server leads, finds the cluster in use and lifts the freeze.
    const late = right.merger;
    right.meanwhile = async () => {
      right.meanwhile = () => Promise.resolve();
      right.use = "Pod default/late";
      await right.lead().round();
    };
    now += 10_000;
    await late.round();
    expect(right.dissolvedInto).to.equal(undefined);
    expect(await right.isFrozen()).to.equal(false);
  });

  it("tell people in events whose notes the API takes", () => {
    const other = "c".repeat(32);
    const verdicts: readonly MergerVerdict[] = [
      { kind: "both-in-use", other, use: `Deployment default/${"x".repeat(253)}` },
      { kind: "barred", other, host: other },
      { kind: "yields", other },
      { kind: "dissolves", other },
      { kind: "takes-in", other },
      { kind: "silent", other },
    ];
    for (const verdict of verdicts) expect(describeMerger(verdict).message.length).to.be.lessThan(1024);
  });
});
