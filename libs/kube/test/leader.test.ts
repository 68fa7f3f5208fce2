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
/** For tests in which nothing may expire. A busy host can stall this process for a second. */
const LONG_TIMES = { leaseMs: 12_000, renewDeadlineMs: 8000, retryMs: 60 };
/** For tests in which the leader must give up, two seconds before another candidate may lead. */
const SHORT_TIMES = { leaseMs: 3000, renewDeadlineMs: 1000, retryMs: 60 };

describe("a candidate's next action", () => {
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
  const claim = { holderIdentity: "me", leaseDurationSeconds: 15, renewTime: now };
  const table = [
    {
      name: "creates a missing Lease",
      seen: undefined,
      at: 0,
      expected: { kind: "create", spec: { ...claim, acquireTime: now, leaseTransitions: 0 } },
    },
    {
      name: "waits while another candidate holds the Lease",
      seen: lease({ ...long, holderIdentity: "you" }),
      at: 14_999,
      expected: { kind: "wait" },
    },
    {
      name: "takes a Lease that has expired by the local clock",
      seen: lease({ ...long, holderIdentity: "you" }),
      at: 15_000,
      expected: { kind: "replace", spec: { ...claim, acquireTime: now, leaseTransitions: 4 } },
    },
    {
      name: "takes a released Lease at once",
      seen: lease({ ...long, holderIdentity: "" }, 9),
      at: 9,
      expected: { kind: "replace", spec: { ...claim, acquireTime: now, leaseTransitions: 4 } },
    },
    {
      name: "takes an empty Lease at once",
      seen: lease(undefined, 9),
      at: 9,
      expected: { kind: "replace", spec: { ...claim, acquireTime: now, leaseTransitions: 1 } },
    },
    {
      name: "renews its own Lease",
      seen: lease({ ...long, holderIdentity: "me" }),
      at: 1,
      expected: { kind: "replace", spec: { ...long, ...claim } },
    },
    {
      name: "a misplaced leader requests a successor",
      seen: lease({ ...long, holderIdentity: "me" }),
      at: 1,
      isMisplaced: true,
      expected: { kind: "replace", spec: { ...long, ...claim }, successor: "" },
    },
    {
      name: "a misplaced leader with a successor renews until it has stopped",
      seen: successor(lease({ ...long, holderIdentity: "me" }), "you"),
      at: 1,
      isMisplaced: true,
      expected: { kind: "replace", spec: { ...long, ...claim }, successor: "you" },
    },
    {
      name: "a leader that is no longer misplaced withdraws the request",
      seen: successor(lease({ ...long, holderIdentity: "me" }), "you"),
      at: 1,
      expected: { kind: "replace", spec: { ...long, ...claim } },
    },
    {
      name: "volunteers when the leader requests a successor",
      seen: successor(lease(spec), ""),
      at: 1,
      expected: { kind: "offer", spec, successor: "me" },
    },
    {
      name: "does not volunteer if it is misplaced too",
      seen: successor(lease(spec), ""),
      at: 1,
      isMisplaced: true,
      expected: { kind: "wait" },
    },
    {
      name: "waits if the leader already has a successor",
      seen: successor(lease(spec), "third"),
      at: 1,
      expected: { kind: "wait" },
    },
    {
      name: "takes an expired Lease that names a successor, even if it is misplaced",
      seen: successor(lease(spec), "third"),
      at: 15_000,
      isMisplaced: true,
      expected: { kind: "replace", spec: { ...claim, acquireTime: now, leaseTransitions: 1 } },
    },
  ];
  for (const { name, seen, at, isMisplaced = false, expected } of table)
    it(name, () =>
      expect(
        planElection(seen, { identity: "me", isMisplaced }, { at, wallTime: 50_000 }, 15_000),
      ).to.deep.equal(expected),
    );

  it("a released Lease has no holder, or passes to the successor for a full duration", () => {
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

  it("preserves other annotations of the Lease", () => {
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

  function candidate(identity: string, times = LONG_TIMES, isMisplaced?: () => boolean): LeaderElector {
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
    // Fail all reads and updates, as during an API outage.
    fake.faults = { ...NO_FAULTS, request: () => ({ kind: "status", code: 500 }) };
    fake.world.replace = () => {
      throw new Error("away");
    };
  };

  it("elects one stable leader among several candidates", async () => {
    const all = ["a", "b", "c"].map((identity) => candidate(identity));
    await Promise.race(all.map((elector) => elector.elected()));
    for (let check = 0; check < 10; check += 1) {
      expect(leaders()).to.equal(1);
      await delay(80);
    }
    expect([lease().spec?.leaseTransitions, lost]).to.deep.equal([0, []]);
  });

  it("releases the Lease, so that the next leader need not wait for it to expire", async () => {
    const first = candidate("a");
    await first.elected();
    const second = candidate("b");
    await delay(100);
    const startedAt = performance.now();
    await first.stop();
    expect(lease().spec?.holderIdentity).to.be.oneOf(["", "b"]);
    await second.elected();
    expect(performance.now() - startedAt).to.be.lessThan(LONG_TIMES.leaseMs / 2);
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
    const startedAt = performance.now();
    await first.stop();
    await second.elected();
    expect(performance.now() - startedAt).to.be.lessThan(times.retryMs / 2);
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

  it("a misplaced leader hands over to a better-placed candidate", async () => {
    let misplaced = "b";
    const first = candidate("a", LONG_TIMES, () => misplaced === "a");
    await first.elected();
    const second = candidate("b", LONG_TIMES, () => misplaced === "b");
    await delay(200);
    expect([leaders(), lease().metadata.annotations ?? {}]).to.deep.equal([1, {}]);
    misplaced = "a";
    await first.relieved();
    expect([first.isLeader, second.isLeader], "it leads until it has stopped").to.deep.equal([true, false]);
    await first.stop();
    expect(lease().spec?.holderIdentity).to.equal("b");
    await second.elected();
    await waitFor(() => lease().metadata.annotations?.["cluster-os.dev/successor"] === undefined, {
      what: "a lease without a successor",
      timeoutMs: 8000,
    });
    expect([lease().spec?.leaseTransitions, lost]).to.deep.equal([1, []]);
  });

  it("a leader that cannot renew gives up before another may lead", async () => {
    const first = candidate("a", SHORT_TIMES);
    await first.elected();
    failWrites();
    await waitFor(() => lost.length > 0, { what: "the loss of leadership", timeoutMs: 8000, everyMs: 5 });
    expect(first.isLeader).to.equal(false);
    expect(lost).to.deep.equal(["a: the lease l could not be renewed for 1 s"]);
    // The deadline counts from before the first read of the Lease, so a slow read shortens it.
    const age = lostAt - Date.parse(lease().spec?.renewTime ?? "");
    expect(age).to.be.greaterThan(0).and.lessThan(SHORT_TIMES.leaseMs);
  });

  it("a leader gives up when the Lease has another holder", async () => {
    const first = candidate("a");
    await first.elected();
    fake.world.mergePatch("leases", "n/l", { spec: { holderIdentity: "z" } });
    await waitFor(() => lost.length > 0, { what: "the loss of leadership", timeoutMs: 8000, everyMs: 5 });
    expect(lost).to.deep.equal(["a: the lease l is now held by z"]);
  });

  it("a leader survives a write whose response was lost", async () => {
    const first = candidate("a");
    await first.elected();
    const unacknowledged = microTime(Date.now() - 1);
    fake.world.mergePatch("leases", "n/l", { spec: { renewTime: unacknowledged } });
    await waitFor(() => lease().spec?.renewTime !== unacknowledged, { what: "a renewal", timeoutMs: 8000 });
    expect([first.isLeader, lost]).to.deep.equal([true, []]);
  });

  it("rejects times that would allow two leaders", () => {
    const options = { clock: systemClock, rng: seededRng(1), logger: silentLogger, onLost: () => {} };
    const client = new KubeClient(fake.connection);
    const times = { leaseMs: 1000, renewDeadlineMs: 1000 };
    expect(
      () => new LeaderElector({ client, namespace: "n", name: "l", identity: "a", times, ...options }),
    ).to.throw("gives up before another takes over");
    client[Symbol.dispose]();
  });
});
