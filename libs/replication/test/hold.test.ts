import { expect } from "chai";
import { Cluster } from "./support/cluster.ts";

const SET = ["a", "b", "c"];
const HOLD = { holdMs: 7000, holdEveryMs: 500 };
const MARGIN_MS = 50;

/** Returns a cluster in which a leads epoch 1, so that its service may run. */
function clusterWithLeader(ids: readonly string[] = SET): Cluster {
  const cluster = new Cluster(ids, HOLD);
  cluster.lead("a", { epoch: 1, replicas: SET.filter((id) => ids.includes(id)) });
  cluster.pass(1000);
  return cluster;
}

const heldUntil = (cluster: Cluster): number | undefined => cluster.of("a").replication.status().heldUntil;
const leads = (cluster: Cluster, id: string): boolean => cluster.effects(id, "leading").length > 0;

describe("a majority's hold for its leader", () => {
  it("lasts for the full duration from the last request", () => {
    const cluster = clusterWithLeader();
    expect(heldUntil(cluster)).to.be.within(cluster.now + 6400, cluster.now + 7000);
    cluster.partitioned.add("b");
    cluster.pass(60_000);
    expect(heldUntil(cluster), "two of three").to.be.within(cluster.now + 6400, cluster.now + 7000);
    cluster.partitioned.add("c");
    const before = heldUntil(cluster);
    cluster.pass(5000);
    expect(heldUntil(cluster), "alone").to.equal(before);
    cluster.pass(3000);
    expect(heldUntil(cluster), "after the expiry").to.equal(undefined);
  });

  it("needs only the leader in a set of one", () => {
    expect(heldUntil(clusterWithLeader(["a"]))).to.be.above(6000);
  });

  it("counts from the request, however late the response arrives", () => {
    const cluster = clusterWithLeader();
    cluster.drops = (_from, _to, { kind }) => kind === "hold" || kind === "held";
    const [before = 0, at] = [heldUntil(cluster), cluster.now];
    cluster.pass(3000);
    cluster.step("a", { kind: "message", from: "b", message: { kind: "held", epoch: 1, at } });
    expect(heldUntil(cluster)).to.equal(Math.max(before, at + 7000));
    // A response with a future timestamp matches no request.
    const early = { kind: "held", epoch: 1, at: cluster.now + 1 } as const;
    cluster.step("a", { kind: "message", from: "c", message: early });
    expect(heldUntil(cluster)).to.equal(Math.max(before, at + 7000));
  });

  it("lets another node lead as soon as it expires", () => {
    const cluster = clusterWithLeader();
    const until = heldUntil(cluster) ?? 0;
    cluster.partitioned.add("a");
    cluster.lead("b", { epoch: 2, mayFound: false });
    cluster.pass(until - cluster.now - MARGIN_MS);
    expect(leads(cluster, "b")).to.equal(false);
    expect(cluster.of("b").replication.role).to.have.property("waitingFor").that.includes("previous leader");
    cluster.pass(500 + 2 * MARGIN_MS);
    expect(leads(cluster, "b")).to.equal(true);
  });

  it("is not renewed once another node is nominated, even if the leader is healthy", () => {
    const cluster = clusterWithLeader();
    cluster.lead("b", { epoch: 2, mayFound: false });
    const until = heldUntil(cluster) ?? 0;
    cluster.pass(until - cluster.now - MARGIN_MS);
    expect(heldUntil(cluster)).to.equal(until);
    expect(leads(cluster, "b")).to.equal(false);
    cluster.pass(500 + 2 * MARGIN_MS);
    expect(leads(cluster, "b")).to.equal(true);
  });

  it("lets a waiting candidate send promise requests to the other replicas only", () => {
    const cluster = clusterWithLeader();
    cluster.lead("b", { epoch: 2, mayFound: false });
    cluster.pass(10_000);
    const requests = cluster
      .effects("b", "send")
      .filter(({ message: { kind } }) => kind === "promise-request");
    expect(new Set(requests.map(({ to }) => to))).to.deep.equal(new Set(["a", "c"]));
    expect(cluster.effects("b", "deposed")).to.deep.equal([]);
  });

  it("does not stop replication to a waiting candidate", () => {
    const cluster = clusterWithLeader();
    cluster.partitioned.add("c");
    cluster.lead("b", { epoch: 2, mayFound: false });
    cluster.write("a", "job_state", "the last");
    cluster.pass(2000);
    expect(cluster.effects("a", "acknowledged").at(-1)?.position.sequence).to.equal(2);
    cluster.pass(8000);
    expect(leads(cluster, "b")).to.equal(true);
    expect(cluster.of("b").directory.get("job_state")).to.equal("the last");
  });

  it("does not delay the next leader after a release", () => {
    const cluster = clusterWithLeader();
    cluster.step("a", { kind: "release" });
    cluster.settle();
    expect(heldUntil(cluster)).to.equal(undefined);
    cluster.lead("b", { epoch: 2, mayFound: false });
    cluster.pass(100);
    expect(leads(cluster, "b")).to.equal(true);
  });

  it("is requested again when the leader resumes its epoch after a release, and earlier responses are ignored", () => {
    const cluster = clusterWithLeader();
    const at = cluster.now;
    cluster.step("a", { kind: "release" });
    cluster.settle();
    expect(cluster.of("a").replication.status().isReleased).to.equal(true);
    cluster.drops = (_from, _to, { kind }) => kind === "hold";
    cluster.lead("a", { epoch: 1, replicas: SET });
    cluster.pass(1000);
    for (const from of ["b", "c"])
      cluster.step("a", { kind: "message", from, message: { kind: "held", epoch: 1, at } });
    expect(heldUntil(cluster), "after responses from before the release").to.equal(undefined);
    cluster.drops = () => false;
    cluster.pass(1000);
    expect(heldUntil(cluster)).to.be.above(cluster.now + 6000);
    expect(cluster.of("a").replication.status()).to.not.have.property("isReleased");
  });

  it("is not cancelled by a late release that precedes a new request", () => {
    const cluster = clusterWithLeader();
    const message = { kind: "hold", epoch: 1, at: cluster.now, ms: 0 } as const;
    cluster.step("a", { kind: "release" });
    cluster.lead("a", { epoch: 1, replicas: SET });
    cluster.pass(1000);
    const until = heldUntil(cluster) ?? expect.fail("the leader has no hold");
    cluster.partitioned.add("a");
    for (const id of ["b", "c"]) cluster.step(id, { kind: "message", from: "a", message });
    cluster.lead("b", { epoch: 2, mayFound: false });
    cluster.pass(until - cluster.now - MARGIN_MS);
    expect(leads(cluster, "b")).to.equal(false);
    cluster.pass(1000);
    expect(leads(cluster, "b")).to.equal(true);
  });

  it("does not delay the same leader in its next epoch", () => {
    const cluster = clusterWithLeader();
    cluster.lead("a", { epoch: 2, mayFound: false });
    cluster.pass(100);
    expect(cluster.effects("a", "leading").map(({ position: { epoch } }) => epoch)).to.deep.equal([1, 2]);
  });

  it("is honored for the full duration after a restart", () => {
    const cluster = clusterWithLeader();
    cluster.partitioned.add("a");
    for (const id of ["b", "c"]) cluster.restart(id);
    const { now } = cluster;
    cluster.lead("b", { epoch: 2, mayFound: false });
    cluster.pass(now + 7000 - cluster.now - MARGIN_MS);
    expect(leads(cluster, "b")).to.equal(false);
    cluster.pass(500 + 2 * MARGIN_MS);
    expect(leads(cluster, "b")).to.equal(true);
  });

  it("must be granted by the new replica set before the set changes again", () => {
    const cluster = new Cluster(["a", "b", "c", "d", "e"], HOLD);
    cluster.lead("a", { epoch: 1, replicas: SET });
    cluster.pass(1000);
    // d and e store every snapshot but receive no hold requests.
    cluster.drops = (_from, to, { kind }) => kind === "hold" && (to === "d" || to === "e");
    cluster.step("a", { kind: "wish-replicas", replicas: ["a", "d", "e"] });
    cluster.pass(20_000);
    const replicas = cluster.of("a").replication.report().replicas ?? [];
    // Together they must not form a majority that could promise an epoch to another node.
    expect(replicas.filter((id) => !SET.includes(id)).length * 2).to.be.at.most(replicas.length);
    cluster.drops = () => false;
    cluster.pass(5000);
    expect(cluster.of("a").replication.report().replicas).to.deep.equal(["a", "d", "e"]);
  });
});
