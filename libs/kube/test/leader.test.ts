import { seededRng, silentLogger } from "@cluster-os/std";
import { delay, systemClock, waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { KubeClient, LeaderElector, microTime, RESOURCES, type Lease } from "../src/index.ts";
import { planElection, planRelease, type SeenLease, withContent } from "../src/leader/plan.ts";
import { FakeApiServer, NO_FAULTS } from "./fake/index.ts";

const LEASE = {
  apiVersion: "coordination.k8s.io/v1",
  kind: "Lease",
  metadata: { name: "l", namespace: "n" },
};
/** Where nothing is to expire: a busy machine may keep this process waiting for a second. */
const PATIENT = { leaseMs: 12_000, renewDeadlineMs: 8000, retryMs: 60 };
/** Where the leader is to give up: two seconds before another may lead. */
const HASTY = { leaseMs: 3000, renewDeadlineMs: 1000, retryMs: 60 };

describe("what a candidate does", () => {
  const lease = (spec: Lease["spec"], seenAt = 0): SeenLease => ({
    lease: { ...LEASE, ...(spec && { spec }) },
    seenAt,
  });
  const now = microTime(50_000);
  const spec = { holderIdentity: "you", leaseDurationSeconds: 15, renewTime: "then" };
  const successor = (of: SeenLease, name: string): SeenLease => ({
    ...of,
    lease: withContent(of.lease, { spec: { ...of.lease.spec }, successor: name }),
  });
  const long = { leaseDurationSeconds: 15, renewTime: "long ago", acquireTime: "then", leaseTransitions: 3 };
  const mine = { holderIdentity: "me", leaseDurationSeconds: 15, renewTime: now };
  const table = [
    {
      name: "no lease: makes it",
      seen: undefined,
      at: 0,
      expected: { kind: "create", spec: { ...mine, acquireTime: now, leaseTransitions: 0 } },
    },
    {
      name: "another's: waits",
      seen: lease({ ...long, holderIdentity: "you" }),
      at: 14_999,
      expected: { kind: "wait" },
    },
    {
      name: "another's, not renewed for as long as it says, on this clock: takes it",
      seen: lease({ ...long, holderIdentity: "you" }),
      at: 15_000,
      expected: { kind: "replace", spec: { ...mine, acquireTime: now, leaseTransitions: 4 } },
    },
    {
      name: "given back: takes it at once",
      seen: lease({ ...long, holderIdentity: "" }, 9),
      at: 9,
      expected: { kind: "replace", spec: { ...mine, acquireTime: now, leaseTransitions: 4 } },
    },
    {
      name: "an empty lease: takes it at once",
      seen: lease(undefined, 9),
      at: 9,
      expected: { kind: "replace", spec: { ...mine, acquireTime: now, leaseTransitions: 1 } },
    },
    {
      name: "its own: renews it",
      seen: lease({ ...long, holderIdentity: "me" }),
      at: 1,
      expected: { kind: "replace", spec: { ...long, ...mine } },
    },
    {
      name: "its own, and misplaced: looks for a successor",
      seen: lease({ ...long, holderIdentity: "me" }),
      at: 1,
      isMisplaced: true,
      expected: { kind: "replace", spec: { ...long, ...mine }, successor: "" },
    },
    {
      name: "its own, misplaced, and somebody offered: renews it until everything has ended",
      seen: successor(lease({ ...long, holderIdentity: "me" }), "you"),
      at: 1,
      isMisplaced: true,
      expected: { kind: "replace", spec: { ...long, ...mine }, successor: "you" },
    },
    {
      name: "its own, and no longer misplaced: looks for nobody",
      seen: successor(lease({ ...long, holderIdentity: "me" }), "you"),
      at: 1,
      expected: { kind: "replace", spec: { ...long, ...mine } },
    },
    {
      name: "another's who looks for a successor: offers",
      seen: successor(lease(spec), ""),
      at: 1,
      expected: { kind: "offer", spec, successor: "me" },
    },
    {
      name: "another's who looks for a successor, and misplaced as well: waits",
      seen: successor(lease(spec), ""),
      at: 1,
      isMisplaced: true,
      expected: { kind: "wait" },
    },
    {
      name: "another's who has found a successor: waits",
      seen: successor(lease(spec), "somebody"),
      at: 1,
      expected: { kind: "wait" },
    },
    {
      name: "another's who found one and fell silent: takes it, misplaced or not",
      seen: successor(lease(spec), "somebody"),
      at: 15_000,
      isMisplaced: true,
      expected: { kind: "replace", spec: { ...mine, acquireTime: now, leaseTransitions: 1 } },
    },
  ];
  for (const { name, seen, at, isMisplaced = false, expected } of table)
    it(name, () =>
      expect(
        planElection(seen, { identity: "me", isMisplaced }, { at, wallTime: 50_000 }, 15_000),
      ).to.deep.equal(expected),
    );

  it("what is left behind is nobody's, or the successor's for a whole lease", () => {
    const { lease: left } = lease({ ...long, holderIdentity: "me" });
    expect(planRelease(left, 50_000, 15_000)).to.deep.equal({
      spec: { ...long, holderIdentity: "", leaseDurationSeconds: 1, renewTime: now },
    });
    expect(planRelease(successor({ lease: left, seenAt: 0 }, "you").lease, 50_000, 15_000)).to.deep.equal({
      spec: {
        holderIdentity: "you",
        leaseDurationSeconds: 15,
        renewTime: now,
        acquireTime: now,
        leaseTransitions: 4,
      },
    });
  });

  it("what else stands on a lease stays", () => {
    const metadata = { ...LEASE.metadata, annotations: { theirs: "1" } };
    const wanted = withContent({ ...LEASE, metadata }, { spec, successor: "" });
    expect(wanted.metadata.annotations).to.deep.equal({ theirs: "1", "cluster-os.dev/successor": "" });
    expect(withContent(wanted, { spec })).to.deep.equal({ ...LEASE, metadata, spec });
  });
});

describe("leader election", () => {
  let fake: FakeApiServer;
  let clients: KubeClient[];
  let electors: LeaderElector[];
  let lost: string[];
  let requests: string[];
  let lostAt: number;

  beforeEach(async () => {
    fake = await FakeApiServer.start([RESOURCES.lease]);
    [clients, electors, lost, requests] = [[], [], [], []];
  });
  afterEach(async () => {
    await Promise.all(electors.map((elector) => elector.stop()));
    for (const client of clients) client[Symbol.dispose]();
    await fake[Symbol.asyncDispose]();
  });

  function candidate(identity: string, times = PATIENT, isMisplaced?: () => boolean): LeaderElector {
    const client = new KubeClient(fake.connection, {
      onRequest: ({ method }) => void requests.push(`${identity} ${method}`),
    });
    const elector = new LeaderElector({
      client,
      namespace: "n",
      name: "l",
      identity,
      times,
      ...(isMisplaced && { isMisplaced }),
      clock: systemClock,
      rng: seededRng(identity.charCodeAt(0)),
      logger: silentLogger,
      onLost: (error) => {
        lost.push(`${identity}: ${error.message}`);
        lostAt = Date.now();
      },
    });
    clients.push(client);
    electors.push(elector);
    elector.start();
    return elector;
  }
  const leaders = () => electors.filter(({ isLeader }) => isLeader).length;
  const lease = () => fake.world.get("leases", "n/l") as unknown as Lease;
  const failWrites = (): void => {
    // A lease that no write fits any more, as if the API were away for this candidate.
    fake.faults = { ...NO_FAULTS, request: () => ({ kind: "status", code: 500 }) };
    fake.world.replace = () => {
      throw new Error("away");
    };
  };

  it("one of several leads, and stays", async () => {
    const all = ["a", "b", "c"].map((identity) => candidate(identity));
    await Promise.race(all.map((elector) => elector.elected()));
    for (let look = 0; look < 10; look += 1) {
      expect(leaders()).to.equal(1);
      await delay(80);
    }
    expect([lease().spec?.leaseTransitions, lost]).to.deep.equal([0, []]);
  });

  it("gives the lease back, and the next leads sooner than it would end", async () => {
    const first = candidate("a");
    await first.elected();
    const second = candidate("b");
    await delay(100);
    const begun = performance.now();
    await first.stop();
    expect(lease().spec?.holderIdentity).to.be.oneOf(["", "b"]);
    await second.elected();
    expect(performance.now() - begun).to.be.lessThan(PATIENT.leaseMs / 2);
    expect(lease().spec?.leaseTransitions).to.equal(1);
    expect(lost).to.deep.equal([]);
  });

  it("releases the Lease after a renewal whose response it never saw", async () => {
    const first = candidate("a", { leaseMs: 60_000, renewDeadlineMs: 50_000, retryMs: 10_000 });
    await first.elected();
    fake.world.mergePatch("leases", "n/l", { spec: { renewTime: microTime(1) } });
    await first.stop();
    expect(lease().spec?.holderIdentity).to.equal("");
  });

  it("a standby follows the Lease without polling, and takes a released one at once", async () => {
    const times = { leaseMs: 60_000, renewDeadlineMs: 50_000, retryMs: 10_000 };
    const first = candidate("a");
    await first.elected();
    const second = candidate("b", times);
    await waitFor(() => fake.openWatches === 1, { what: "the standby's watch", timeoutMs: 8000 });
    expect([first.isStandby, second.isStandby]).to.deep.equal([false, true]);
    requests.length = 0;
    await waitFor(() => requests.length >= 5, { what: "five renewals", timeoutMs: 8000 });
    expect(new Set(requests)).to.deep.equal(new Set(["a PUT"]));
    const begun = performance.now();
    await first.stop();
    await second.elected();
    expect(performance.now() - begun).to.be.lessThan(times.retryMs / 2);
    await waitFor(() => fake.openWatches === 0, { what: "the end of the watch", timeoutMs: 8000 });
  });

  it("a standby whose watch fails polls, and takes over only from a leader that stopped", async () => {
    fake.faults = {
      ...NO_FAULTS,
      request: (verb) => (verb === "list" ? { kind: "status", code: 403 } : undefined),
    };
    const first = candidate("a");
    await first.elected();
    const second = candidate("b");
    await waitFor(() => requests.filter((one) => one === "b GET").length > 8, {
      what: "polls",
      timeoutMs: 8000,
    });
    expect(second.isLeader).to.equal(false);
    await first.stop();
    await second.elected();
  });

  it("a leader that would be lost with what it mends is relieved by one that would not", async () => {
    let place = "b";
    const first = candidate("a", PATIENT, () => place === "a");
    await first.elected();
    const second = candidate("b", PATIENT, () => place === "b");
    await delay(200);
    expect([leaders(), lease().metadata.annotations ?? {}]).to.deep.equal([1, {}]);
    place = "a";
    await first.relieved();
    expect([first.isLeader, second.isLeader], "it leads until it has ended").to.deep.equal([true, false]);
    await first.stop();
    expect(lease().spec?.holderIdentity).to.equal("b");
    await second.elected();
    await waitFor(() => lease().metadata.annotations?.["cluster-os.dev/successor"] === undefined, {
      what: "a lease without a successor",
      timeoutMs: 8000,
    });
    expect([lease().spec?.leaseTransitions, lost]).to.deep.equal([1, []]);
  });

  it("who cannot renew gives up before another may lead", async () => {
    const first = candidate("a", HASTY);
    await first.elected();
    failWrites();
    await waitFor(() => lost.length > 0, { what: "the end", timeoutMs: 8000, everyMs: 5 });
    expect(first.isLeader).to.equal(false);
    expect(lost).to.deep.equal(["a: the lease l could not be renewed for 1 s"]);
    // Counted from before the first look at the lease, so a slow look leaves less of it.
    const age = lostAt - Date.parse(lease().spec?.renewTime ?? "");
    expect(age).to.be.greaterThan(0).and.lessThan(HASTY.leaseMs);
  });

  it("who finds another in the lease is none any more", async () => {
    const first = candidate("a");
    await first.elected();
    fake.world.mergePatch("leases", "n/l", { spec: { holderIdentity: "z" } });
    await waitFor(() => lost.length > 0, { what: "the end", timeoutMs: 8000, everyMs: 5 });
    expect(lost).to.deep.equal(["a: the lease l is now held by z"]);
  });

  it("a write of which no answer came is no reason to give up", async () => {
    const first = candidate("a");
    await first.elected();
    const unanswered = microTime(Date.now() - 1);
    fake.world.mergePatch("leases", "n/l", { spec: { renewTime: unanswered } });
    await waitFor(() => lease().spec?.renewTime !== unanswered, { what: "a renewal", timeoutMs: 8000 });
    expect([first.isLeader, lost]).to.deep.equal([true, []]);
  });

  it("times that would let two lead are refused", () => {
    const options = { clock: systemClock, rng: seededRng(1), logger: silentLogger, onLost: () => {} };
    const client = new KubeClient(fake.connection);
    const times = { leaseMs: 1000, renewDeadlineMs: 1000 };
    expect(
      () => new LeaderElector({ client, namespace: "n", name: "l", identity: "a", times, ...options }),
    ).to.throw("gives up before another takes over");
    client[Symbol.dispose]();
  });
});
