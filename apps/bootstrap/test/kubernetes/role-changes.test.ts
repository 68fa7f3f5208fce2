import { expect } from "chai";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nextGeneration } from "@cluster-os/admission";
import { generateIdentity, nodeName } from "@cluster-os/identity";
import type { Distribution, EtcdMemberStatus, KubernetesStatus, NodePlacement } from "@cluster-os/kubernetes";
import { seededRng, silentLogger } from "@cluster-os/std";
import { OperationRecordFile } from "../../src/kubernetes/operation-record.ts";
import { KubernetesController } from "../../src/kubernetes/controller.ts";
import { evaluateJoin } from "../../src/kubernetes/credentials.ts";
import { roleAfter, type OperationRecord } from "../../src/kubernetes/plan.ts";
import { evaluateStepDown } from "../../src/kubernetes/step-down.ts";

const [self, other] = [1, 2].map((seed) => generateIdentity(seededRng(seed)).nodeId) as [never, never];
const selfName = nodeName(self);
const otherName = nodeName(other);
const { signal } = new AbortController();

/** Thrown at the point where the process is killed. */
class Killed extends Error {}

/**
 * A simulated node with its disk, next to one server that always responds. `killAt` kills the daemon at its n-th side effect.
 * Earlier side effects persist.
 */
class Fixture {
  kind: KubernetesStatus["kind"] = "worker";
  isVoter = false;
  /** Whether the node has etcd data. */
  hasData = false;
  isElected = true;
  /** No cluster exists yet, and this node bootstraps it. */
  isInitialiser = false;
  hasSeed = false;
  /** The IDs of the restores after which a roles epoch was published. */
  restored = new Set<string>();
  hasQuorum = true;
  rolesEpoch = 1;
  calls: string[] = [];
  killAt = Infinity;
  readonly #record: OperationRecordFile;

  constructor(path: string) {
    this.#record = new OperationRecordFile(path);
  }

  async startFrom(operation: OperationRecord["act"]): Promise<void> {
    await this.#record.write({ act: operation, epoch: 0, rolesEpoch: 0, isComplete: true });
    const isServer = roleAfter(operation) === "server";
    Object.assign(this, {
      kind: isServer ? "server" : "worker",
      isVoter: isServer,
      hasData: isServer,
      hasSeed: isServer,
    });
  }

  /** Starts a daemon and runs it until it is killed, or for enough passes to settle. */
  async run(): Promise<void> {
    const controller = this.#controller();
    try {
      for (let pass = 0; pass < 8; pass += 1) await controller.round(signal);
    } catch (error) {
      if (!(error instanceof Killed)) throw error;
    }
  }

  get record(): Promise<OperationRecord | undefined> {
    return this.#record.read();
  }

  #do(what: string, effect: () => void): Promise<void> {
    if (this.calls.length >= this.killAt) return Promise.reject(new Killed(what));
    this.calls.push(what);
    effect();
    return this.calls.length >= this.killAt ? Promise.reject(new Killed(what)) : Promise.resolve();
  }

  #status(): KubernetesStatus {
    const member = (name: string): EtcdMemberStatus => ({
      name,
      address: "",
      id: "1",
      isLearner: false,
      healthy: true,
    });
    const isServer = this.kind === "server";
    return {
      kind: this.kind,
      kubeletActive: this.kind !== "none",
      apiReady: !isServer || (this.isVoter && this.hasData),
      etcdMembers: isServer ? [member(otherName), ...(this.isVoter ? [member(selfName)] : [])] : [],
      leader: undefined,
    };
  }

  #distribution(): Distribution {
    return {
      resume: () =>
        this.kind === "none" ? Promise.reject(new Error("nothing to resume")) : this.#do("resume", () => {}),
      flush: () => this.#do("flush", () => {}),
      registerAnew: () => this.#do("registered again", () => {}),
      initServer: async () => {
        this.#requireCleanHost();
        await this.#do("init: etcd", () => Object.assign(this, { hasData: true, isVoter: true }));
        await this.#do("init: files", () => Object.assign(this, { kind: "server", hasSeed: true }));
      },
      joinServer: async () => {
        this.#requireCleanHost();
        await this.#do("join: vote", () => (this.isVoter = true));
        await this.#do("join: files", () => Object.assign(this, { kind: "server", hasData: true }));
      },
      joinWorker: async () => {
        this.#requireCleanHost();
        await this.#do("join: kubelet", () => (this.kind = "worker"));
      },
      withdraw: () => this.#do("withdraw", () => (this.isVoter = false)),
      reset: async () => {
        if (this.isVoter && !this.isInitialiser) throw new Error("reset of a node that is still a voter");
        await this.#do("reset: data", () => Object.assign(this, { hasData: false, isVoter: false }));
        await this.#do("reset: files", () => (this.kind = "none"));
      },
      status: () => Promise.resolve(this.#status()),
      promote: async () => {
        await this.#do("promote: files", () => (this.kind = "server"));
        await this.#do("promote: learner", () => (this.hasData = true));
        await this.#do("promote: voter", () => (this.isVoter = true));
      },
      demote: async () => {
        if (!this.hasData) throw new Error("only a server can be demoted");
        await this.#do("demote: no vote", () => (this.isVoter = false));
        await this.#do("demote: files", () => Object.assign(this, { kind: "worker", hasData: false }));
      },
      restore: async () => {
        await this.#do("restore: stopped", () => (this.hasQuorum = false));
        await this.#do("restore: recreated", () => (this.hasQuorum = true));
      },
      setAside: async () => {
        if (this.isVoter) throw new Error("the node is still a voter");
        await this.#do("archive: data", () => (this.hasData = false));
        await this.#do("archive: files", () => (this.kind = "worker"));
      },
    } as Partial<Distribution> as Distribution;
  }

  /** Fails as kubeadm does on a host with a previous or partial installation. */
  #requireCleanHost(): void {
    if (this.kind !== "none" || this.hasData) throw new Error("the host has a partial installation");
  }

  /** Requests a recovery, as an administrator would. */
  async recover(): Promise<void> {
    const controller = this.#controller();
    void controller.restore({ id: "1000000", source: { kind: "own" } }).catch(() => undefined);
    await controller.round(signal).catch((error: unknown) => {
      if (!(error instanceof Killed)) throw error;
    });
  }

  #controller(): KubernetesController {
    const record = this.#record;
    return new KubernetesController({
      distribution: this.#distribution(),
      record: {
        read: () => record.read(),
        write: (operation: OperationRecord) =>
          this.#do(`record ${operation.act} ${operation.isComplete ? "done" : "started"}`, () => {}).finally(
            () => record.write(operation),
          ),
        remove: () => record.remove(),
      } as Pick<OperationRecordFile, "read" | "write" | "remove"> as OperationRecordFile,
      observe: () => ({
        self,
        isReachable: true,
        servers: this.isElected ? [other, self] : [other],
        rolesEpoch: this.rolesEpoch,
        epoch: 0,
        initialiser: this.isInitialiser ? self : other,
        isEstablished: !this.isInitialiser,
        readyServers: this.isInitialiser ? [] : [other],
      }),
      placement: () => ({ nodeName: selfName }) as NodePlacement,
      requestCredentials: async (_, role) => {
        await this.#do("credentials", () =>
          Object.assign(this, { hasSeed: role === "server", isVoter: false }),
        );
        return { distribution: "kubeadm", role } as never;
      },
      requestStepDown: async (_, mode) => {
        const isMember = this.isVoter && mode === "demote";
        await this.#do("permission to step down", () => (this.isVoter = isMember));
        return { isMember };
      },
      onChanged: () => {},
      onDemoted: () => this.#do("signing key deleted", () => (this.hasSeed = false)),
      onState: () => {},
      onJoined: () => Promise.resolve(),
      onRestored: ({ id }) => this.#do("roles published", () => this.restored.add(id)),
      mayStart: () => Promise.resolve(true),
      mayJoin: () => Promise.resolve(true),
      afterInit: () => this.#do("base objects", () => {}),
      maintain: () => Promise.resolve(),
      agent: { start: () => Promise.resolve(), stop: () => Promise.resolve() },
      step: () => {},
      logger: silentLogger,
    });
  }
}

describe("a change of role", () => {
  let directory = "";
  beforeEach(async () => void (directory = await mkdtemp(join(tmpdir(), "act-"))));
  afterEach(() => rm(directory, { recursive: true }));

  it("a worker registers again after a recovery, once", async () => {
    const fixture = new Fixture(join(directory, "act.json"));
    await fixture.startFrom("join-worker");
    Object.assign(fixture, { isElected: false, rolesEpoch: nextGeneration(1) });
    await fixture.run();
    await fixture.run();
    expect(fixture.calls.filter((what) => what === "registered again")).to.have.length(1);
  });

  it("is recovered when the interruption left neither a server nor a worker, as it can with k3s", async () => {
    const path = join(directory, "act.json");
    await new OperationRecordFile(path).write({ act: "demote", epoch: 0, rolesEpoch: 1, isComplete: false });
    const fixture = Object.assign(new Fixture(path), {
      kind: "none",
      isVoter: false,
      isElected: false,
    } as const);
    await fixture.run();
    expectDone(fixture, false);
  });

  const changes = [
    { name: "a worker is promoted", from: "join-worker", isElected: true, operations: ["promote"] },
    { name: "a server is demoted", from: "promote", isElected: false, operations: ["demote", "set-aside"] },
  ] as const;

  for (const { name, from, isElected, operations } of changes) {
    it(`${name}, and a restarted daemon changes nothing`, async () => {
      const fixture = new Fixture(join(directory, "act.json"));
      await fixture.startFrom(from);
      fixture.isElected = isElected;
      await fixture.run();
      expectDone(fixture, isElected);
      expect((await fixture.record)?.act).to.be.oneOf(operations);
      expect(fixture.calls[fixture.calls.indexOf(`record ${operations[0]} done`) - 1]).to.equal("flush");
      fixture.calls = [];
      await fixture.run();
      expect(fixture.calls).to.deep.equal(["resume"]);
    });

    it(`${name}, at whatever points its daemon is killed`, async () => {
      const points = await countPoints(from, isElected, join(directory, "act.json"));
      expect(points).to.be.greaterThan(6);
      for (let first = 1; first <= points; first += 1) {
        for (const second of [Infinity, 1, 2, 3, 4, 5]) {
          const fixture = new Fixture(join(directory, `act-${first}-${second}.json`));
          await fixture.startFrom(from);
          fixture.isElected = isElected;
          for (const killAt of [first, second, Infinity]) {
            fixture.calls = [];
            fixture.killAt = killAt;
            await fixture.run();
          }
          expectDone(fixture, isElected);
          expect(await fixture.record).to.include({ isComplete: true });
        }
      }
    });
  }

  const firstStarts = [
    { name: "bootstraps a cluster", isInitialiser: true, isElected: true },
    { name: "joins as a server", isInitialiser: false, isElected: true },
    { name: "joins as a worker", isInitialiser: false, isElected: false },
  ];
  for (const { name, ...situation } of firstStarts) {
    const fixtureAt = (path: string) => {
      const cleanHost = { kind: "none", isVoter: false, hasData: false } as const;
      return Object.assign(new Fixture(join(directory, path)), situation, cleanHost);
    };

    it(`a node ${name}, at whatever points its daemon is killed`, async () => {
      const uninterrupted = fixtureAt("whole.json");
      await uninterrupted.run();
      expectDone(uninterrupted, situation.isElected);
      const points = uninterrupted.calls.length;
      expect(points).to.be.at.least(4);
      for (let first = 1; first <= points; first += 1)
        for (const second of [Infinity, 1, 2, 3, 4, 5]) {
          const fixture = fixtureAt(`${first}-${second}.json`);
          for (const killAt of [first, second, Infinity]) {
            fixture.calls = [];
            fixture.killAt = killAt;
            await fixture.run();
          }
          expectDone(fixture, situation.isElected);
          expect(await fixture.record).to.include({ isComplete: true });
        }
    });
  }

  it("a recovery completes, at whatever point its daemon is killed", async () => {
    for (let killAt = 1; killAt <= 6; killAt += 1) {
      const fixture = new Fixture(join(directory, `restore-${killAt}.json`));
      await fixture.startFrom("promote");
      fixture.calls = [];
      fixture.killAt = killAt;
      await fixture.recover();
      const hasStarted = (await fixture.record)?.act === "restore";
      expect(hasStarted, `killed at ${killAt}`).to.equal(true);
      fixture.killAt = Infinity;
      await fixture.run();
      expect(await fixture.record).to.include({ act: "restore", isComplete: true });
      expect([...fixture.restored]).to.deep.equal(["1000000"]);
      expect(fixture.hasQuorum).to.equal(true);
      fixture.calls = [];
      await fixture.run();
      expect(fixture.calls).to.deep.equal(["resume"]);
    }
  });

  it("a server that etcd has removed archives its state", async () => {
    const fixture = new Fixture(join(directory, "act.json"));
    await fixture.startFrom("init-server");
    Object.assign(fixture, { isElected: false, isVoter: false });
    await fixture.run();
    expect(fixture.calls).to.include("archive: data").and.not.include("demote: no vote");
    expectDone(fixture, false);
  });

  async function countPoints(
    from: OperationRecord["act"],
    isElected: boolean,
    path: string,
  ): Promise<number> {
    const fixture = new Fixture(path);
    await fixture.startFrom(from);
    fixture.isElected = isElected;
    await fixture.run();
    return fixture.calls.length;
  }

  function expectDone(fixture: Fixture, isServer: boolean): void {
    const { kind, isVoter, hasData, hasSeed } = fixture;
    expect({ kind, isVoter, hasData, hasSeed }).to.deep.equal({
      kind: isServer ? "server" : "worker",
      isVoter: isServer,
      hasData: isServer,
      hasSeed: isServer,
    });
  }
});

const member = (
  name: string,
  state: "healthy" | "unresponsive" | "learner" = "healthy",
): EtcdMemberStatus => ({
  id: name,
  name,
  address: "",
  isLearner: state === "learner",
  healthy: state !== "unresponsive",
});

describe("the decision on a server's request to step down", () => {
  const decide = (
    members: readonly EtcdMemberStatus[],
    servers: readonly string[],
    mode: "demote" | "set-aside" = "demote",
  ) => evaluateStepDown({ name: "c", members, servers, mode }).kind;

  it("hands over while all other members are healthy", () => {
    expect(decide([member("a"), member("b"), member("c")], ["a", "b"])).to.equal("hand-over");
  });
  it("needs no handover if the member was already removed or is unresponsive", () => {
    expect(decide([member("a"), member("b")], ["a", "b"])).to.equal("forgotten");
    expect(decide([member("a"), member("b"), member("c", "unresponsive")], ["a", "b"])).to.equal("remove");
  });
  it("waits while another member is unresponsive, because the vote is needed", () => {
    expect(decide([member("a"), member("b", "unresponsive"), member("c")], ["a", "b"])).to.equal("wait");
  });
  it("waits for the replacement to become a voter", () => {
    expect(decide([member("a"), member("b"), member("c")], ["a", "b", "d"])).to.equal("wait");
    expect(decide([member("a"), member("b"), member("c"), member("d", "learner")], ["a", "b", "d"])).to.equal(
      "wait",
    );
  });
  it("waits while etcd does not respond", () => {
    expect(decide([], ["a"])).to.equal("wait");
  });
  it("never lets the last member step down", () => {
    expect(decide([member("c")], ["a"])).to.equal("wait");
  });
  it("reverts a promotion that already has a vote, if the other members are healthy", () => {
    expect(decide([member("a"), member("b"), member("c")], ["a", "b", "c"], "set-aside")).to.equal("remove");
    expect(
      decide([member("a"), member("b", "unresponsive"), member("c")], ["a", "b", "c"], "set-aside"),
    ).to.equal("wait");
  });
});

describe("the decision on a node's request to join etcd", () => {
  const decide = (members: readonly EtcdMemberStatus[], servers: readonly string[]) =>
    evaluateJoin({ name: "d", members, servers });

  it("first removes unresponsive members that are no longer elected", () => {
    expect(decide([member("a"), member("b"), member("c", "unresponsive")], ["a", "b", "d"])).to.deep.equal({
      kind: "join",
      deadMembers: ["c"],
    });
  });
  it("removes no member that responds", () => {
    expect(decide([member("a"), member("b"), member("c")], ["a", "b", "d"])).to.deep.equal({
      kind: "join",
      deadMembers: [],
    });
  });
  it("waits while an elected server is unresponsive", () => {
    expect(decide([member("a"), member("b", "unresponsive"), member("c")], ["a", "b", "d"]).kind).to.equal(
      "wait",
    );
  });
  it("waits without a quorum", () => {
    expect(decide([member("a"), member("b", "unresponsive")], ["a", "d"]).kind).to.equal("wait");
  });
});
