import { expect } from "chai";
import type { EtcdMemberStatus } from "@cluster-os/kubernetes";
import { silentLogger } from "@cluster-os/std";
import { planRecovery, snapshotSources, type RecoveryObserved } from "../src/recovery/plan.ts";
import { Recovery } from "../src/recovery/recovery.ts";

const member = (name: string, healthy: boolean): EtcdMemberStatus => ({
  name,
  healthy,
  address: "",
  id: name,
  isLearner: false,
});
const three = (healthy: readonly string[]) =>
  ["n-a", "n-b", "n-c"].map((name) => member(name, healthy.includes(name)));

/** Two of three servers are destroyed. This node has its etcd data and two snapshots. */
const quorumLost: RecoveryObserved = {
  self: "n-a",
  role: "server",
  hasAuthorityKey: true,
  servers: ["n-a", "n-b", "n-c"],
  members: three([]),
  alive: ["n-a"],
  sources: [{ name: "own" }, { name: "new", takenAt: 2 }, { name: "old", takenAt: 1 }],
  wanted: undefined,
};
const NO_QUORUM =
  "0 of 3 voters are healthy and 2 are needed: the API rejects writes; n-b and n-c are unreachable";

describe("snapshotSources", () => {
  const [first, second, third] = ["20261121T110000Z", "20261121T120000Z", "20261121T130000Z"];
  const takenAt = (hour: number): number => Date.UTC(2026, 10, 21, hour);

  it("lists each snapshot once, newest first, and prefers a local copy", () => {
    const here = [{ name: second, takenAt: takenAt(12) }];
    const elsewhere = [
      { holder: "n-e", names: [third, second] },
      { holder: "n-d", names: [third, first, "../../etc/passwd"] },
    ];
    expect(snapshotSources(here, elsewhere)).to.deep.equal([
      { name: third, takenAt: takenAt(13), holders: ["n-d", "n-e"] },
      { name: second, takenAt: takenAt(12) },
      { name: first, takenAt: takenAt(11), holders: ["n-d"] },
    ]);
  });
});

describe("planRecovery", () => {
  const cases: readonly [string, Partial<RecoveryObserved>, string, string?][] = [
    ["restores from the node's own data, without the failed voters", {}, "restore own", NO_QUORUM],
    ["restores from the requested snapshot", { wanted: "old" }, "restore old"],
    [
      "restores if only two of five voters are healthy",
      { members: [...three(["n-a"]), member("n-d", true), member("n-e", false)], alive: ["n-a", "n-d"] },
      "restore own",
    ],
    [
      "takes the voters from the elected servers if etcd does not respond",
      { members: [] },
      "restore own",
      NO_QUORUM,
    ],
    [
      "restores from a snapshot on other nodes",
      { wanted: "far", sources: [{ name: "own" }, { name: "far", takenAt: 3, holders: ["n-d", "n-e"] }] },
      "restore far",
    ],
    [
      "rejects an unknown snapshot",
      {
        wanted: "other",
        sources: [...quorumLost.sources, { name: "far", takenAt: 0, holders: ["n-d", "n-e"] }],
      },
      "reject: no snapshot other was found on this node or any reachable node; there are own, new, old, far (kept by n-d and n-e)",
    ],
    [
      "rejects an unknown snapshot, and lists only the newest available ones",
      {
        wanted: "other",
        sources: ["f", "e", "d", "c", "b", "a"].map((name, at) => ({ name, takenAt: 6 - at })),
      },
      "reject: no snapshot other was found on this node or any reachable node; there are f, e, d, c, b and older ones",
    ],
    [
      "rejects an unknown snapshot when there is no source at all",
      { wanted: "other", sources: [] },
      "reject: no snapshot other was found on this node or any reachable node; there is none",
    ],
    [
      "rejects a node without data or snapshots",
      { sources: [] },
      "reject: this node has no etcd data and no snapshot",
    ],
    [
      "rejects a cluster that has quorum",
      { members: three(["n-a", "n-b"]) },
      "reject: etcd has quorum, so there is nothing to recover",
      "2 of 3 voters are healthy: etcd has quorum (2 needed)",
    ],
    [
      "rejects while another voter's node is alive, because quorum can return without data loss",
      { alive: ["n-a", "n-b"] },
      "reject: n-b still responds: quorum returns without data loss once etcd runs there again",
    ],
    [
      "rejects a worker",
      { role: "worker" },
      "reject: this node is not a server; run the command on one of n-a, n-b, n-c",
    ],
    [
      "rejects a node without the cluster signing key",
      { hasAuthorityKey: false },
      "reject: this node does not have the authority key, so other nodes would reject the recovery",
    ],
  ];
  for (const [name, change, expected, state] of cases) {
    it(name, () => {
      const plan = planRecovery({ ...quorumLost, ...change });
      expect(plan.kind === "reject" ? `reject: ${plan.reason}` : `restore ${plan.source.name}`).to.equal(
        expected,
      );
      if (state !== undefined) expect(plan.state).to.equal(state);
    });
  }
});

describe("a recovery", () => {
  function setUp(observed: RecoveryObserved = quorumLost) {
    const restores: string[] = [];
    const recovery = new Recovery({
      observe: (wanted) => Promise.resolve({ ...observed, wanted }),
      sourceOf: ({ name, holders }) => {
        if (holders?.includes("n-gone")) return Promise.reject(new Error("n-gone: connection lost"));
        return Promise.resolve({ kind: "snapshot", path: name });
      },
      restore: (source) => Promise.resolve(void restores.push(JSON.stringify(source))),
      logger: silentLogger,
    });
    return { recovery, done: restores };
  }

  it("only reports its plan until it is confirmed", async () => {
    const { recovery, done: restores } = setUp();
    expect(await recovery.recover({})).to.deep.include({
      state: NO_QUORUM,
      lost: ["n-b", "n-c"],
      source: "own",
      isDone: false,
    });
    expect(restores).to.deep.equal([]);
  });

  it("restores once it is confirmed", async () => {
    const { recovery, done: restores } = setUp();
    expect(await recovery.recover({ confirmed: true, source: "new" })).to.deep.include({
      takenAtMs: 2,
      isDone: true,
    });
    expect(restores).to.deep.equal(['{"kind":"snapshot","path":"new"}']);
  });

  for (const confirmed of [false, true])
    it(`reports which nodes store the snapshot that it ${confirmed ? "restored" : "would restore"}`, async () => {
      const sources = [...quorumLost.sources, { name: "far", takenAt: 0, holders: ["n-d", "n-e"] }];
      const { recovery } = setUp({ ...quorumLost, sources });
      expect(await recovery.recover({ confirmed, source: "far" })).to.deep.include({
        source: "far",
        holders: ["n-d", "n-e"],
        isDone: confirmed,
      });
      expect(await recovery.recover({ source: "new" })).to.not.have.property("holders");
    });

  it("changes nothing if the snapshot cannot be fetched, and can be retried", async () => {
    const sources = [...quorumLost.sources, { name: "far", takenAt: 0, holders: ["n-gone"] }];
    const { recovery, done: restores } = setUp({ ...quorumLost, sources });
    const failure = await recovery.recover({ confirmed: true, source: "far" }).catch(String);
    expect(failure).to.equal("Error: n-gone: connection lost");
    expect(restores).to.deep.equal([]);
    expect((await recovery.recover({ confirmed: true })).isDone).to.equal(true);
  });

  it("that fails suggests the next command and lists the snapshots", async () => {
    const sources = [...quorumLost.sources, { name: "far", takenAt: 0, holders: ["n-d"] }];
    const recovery = new Recovery({
      observe: () => Promise.resolve({ ...quorumLost, sources }),
      sourceOf: () => Promise.resolve({ kind: "own" }),
      restore: () => Promise.reject(new Error("etcdutl exited with 1")),
      logger: silentLogger,
    });
    const failure = await recovery.recover({ confirmed: true }).catch(String);
    expect(failure).to.include("etcdutl exited with 1").and.include("recover --from SNAPSHOT --yes");
    expect(failure).to.match(/there are new, old, far \(kept by n-d\)$/);
  });

  it("is cancelled if a failed voter returned while the snapshot was fetched", async () => {
    const observations = [quorumLost, { ...quorumLost, members: three(["n-a", "n-b"]) }];
    let isRestored = false;
    const recovery = new Recovery({
      observe: () => Promise.resolve(observations.shift() ?? quorumLost),
      sourceOf: () => Promise.resolve({ kind: "own" }),
      restore: () => Promise.resolve(void (isRestored = true)),
      logger: silentLogger,
    });
    const response = await recovery.recover({ confirmed: true });
    expect(response).to.deep.include({
      refusal: "etcd has quorum, so there is nothing to recover",
      isDone: false,
    });
    expect(isRestored).to.equal(false);
  });

  it("is rejected while etcd has quorum, even if it is confirmed", async () => {
    const { recovery, done: restores } = setUp({ ...quorumLost, members: three(["n-a", "n-b", "n-c"]) });
    expect((await recovery.recover({ confirmed: true })).refusal).to.include("nothing to recover");
    expect(restores).to.deep.equal([]);
  });
});
