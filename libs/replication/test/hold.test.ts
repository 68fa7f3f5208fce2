import { expect } from "chai";
import { Cluster } from "./support/cluster.ts";

const SET = ["a", "b", "c"];
const HOLD = { holdMs: 7000, holdEveryMs: 500 };
const MARGIN_MS = 50;

/** a leads epoch 1, and what works on its directory may run. */
function led(ids: readonly string[] = SET): Cluster {
  const cluster = new Cluster(ids, HOLD);
  cluster.lead("a", { epoch: 1, replicas: SET.filter((id) => ids.includes(id)) });
  cluster.pass(1000);
  return cluster;
}

const heldUntil = (cluster: Cluster): number | undefined => cluster.of("a").replication.status().heldUntil;
const leads = (cluster: Cluster, id: string): boolean => cluster.effects(id, "leading").length > 0;

describe("a majority that holds to its leader", () => {
  it("does so for a whole hold from when it was last asked", () => {
    const cluster = led();
    expect(heldUntil(cluster)).to.be.within(cluster.now + 6400, cluster.now + 7000);
    cluster.away.add("b");
    cluster.pass(60_000);
    expect(heldUntil(cluster), "two of three").to.be.within(cluster.now + 6400, cluster.now + 7000);
    cluster.away.add("c");
    const before = heldUntil(cluster);
    cluster.pass(5000);
    expect(heldUntil(cluster), "alone").to.equal(before);
    cluster.pass(3000);
    expect(heldUntil(cluster), "and then no more").to.equal(undefined);
  });

  it("is one machine where there is no other", () => {
    expect(heldUntil(led(["a"]))).to.be.above(6000);
  });

  it("counts from when it was asked, however late its answer comes", () => {
    const cluster = led();
    cluster.loses = (_from, _to, { kind }) => kind === "hold" || kind === "held";
    const [before = 0, at] = [heldUntil(cluster), cluster.now];
    cluster.pass(3000);
    cluster.give("a", { kind: "message", from: "b", message: { kind: "held", epoch: 1, at } });
    expect(heldUntil(cluster)).to.equal(Math.max(before, at + 7000));
    // By nobody's clock: a had not asked yet.
    const early = { kind: "held", epoch: 1, at: cluster.now + 1 } as const;
    cluster.give("a", { kind: "message", from: "c", message: early });
    expect(heldUntil(cluster)).to.equal(Math.max(before, at + 7000));
  });

  it("lets another one lead once it has run out, and at once then", () => {
    const cluster = led();
    const until = heldUntil(cluster) ?? 0;
    cluster.away.add("a");
    cluster.lead("b", { epoch: 2, mayFound: false });
    cluster.pass(until - cluster.now - MARGIN_MS);
    expect(leads(cluster, "b")).to.equal(false);
    expect(cluster.of("b").replication.role).to.have.property("waitingFor").that.includes("previous leader");
    cluster.pass(500 + 2 * MARGIN_MS);
    expect(leads(cluster, "b")).to.equal(true);
  });

  it("holds no longer than it has said when somebody else is nominated, though the leader is well", () => {
    const cluster = led();
    cluster.lead("b", { epoch: 2, mayFound: false });
    const until = heldUntil(cluster) ?? 0;
    cluster.pass(until - cluster.now - MARGIN_MS);
    expect(heldUntil(cluster)).to.equal(until);
    expect(leads(cluster, "b")).to.equal(false);
    cluster.pass(500 + 2 * MARGIN_MS);
    expect(leads(cluster, "b")).to.equal(true);
  });

  it("asks the others only while the next one itself still holds to the last one", () => {
    const cluster = led();
    cluster.lead("b", { epoch: 2, mayFound: false });
    cluster.pass(10_000);
    const asked = cluster.effects("b", "send").filter(({ message: { kind } }) => kind === "promise-request");
    expect(new Set(asked.map(({ to }) => to))).to.deep.equal(new Set(["a", "c"]));
    expect(cluster.effects("b", "deposed")).to.deep.equal([]);
  });

  it("still keeps what the leader saves meanwhile, the next one included", () => {
    const cluster = led();
    cluster.away.add("c");
    cluster.lead("b", { epoch: 2, mayFound: false });
    cluster.write("a", "job_state", "the last");
    cluster.pass(2000);
    expect(cluster.effects("a", "acknowledged").at(-1)?.position.sequence).to.equal(2);
    cluster.pass(8000);
    expect(leads(cluster, "b")).to.equal(true);
    expect(cluster.of("b").directory.get("job_state")).to.equal("the last");
  });

  it("need not be waited for by the next one when the leader lets go", () => {
    const cluster = led();
    cluster.give("a", { kind: "release" });
    cluster.settle();
    expect(heldUntil(cluster)).to.equal(undefined);
    cluster.lead("b", { epoch: 2, mayFound: false });
    cluster.pass(100);
    expect(leads(cluster, "b")).to.equal(true);
  });

  it("is asked anew when a leader that had let go leads on in the same epoch, and no answer from before counts", () => {
    const cluster = led();
    const at = cluster.now;
    cluster.give("a", { kind: "release" });
    cluster.settle();
    expect(cluster.of("a").replication.status().isReleased).to.equal(true);
    cluster.loses = (_from, _to, { kind }) => kind === "hold";
    cluster.lead("a", { epoch: 1, replicas: SET });
    cluster.pass(1000);
    for (const from of ["b", "c"])
      cluster.give("a", { kind: "message", from, message: { kind: "held", epoch: 1, at } });
    expect(heldUntil(cluster), "by what they said before they were let go").to.equal(undefined);
    cluster.loses = () => false;
    cluster.pass(1000);
    expect(heldUntil(cluster)).to.be.above(cluster.now + 6000);
    expect(cluster.of("a").replication.status()).to.not.have.property("isReleased");
  });

  it("is not let go by a word that comes late, after it was asked anew", () => {
    const cluster = led();
    const message = { kind: "hold", epoch: 1, at: cluster.now, ms: 0 } as const;
    cluster.give("a", { kind: "release" });
    cluster.lead("a", { epoch: 1, replicas: SET });
    cluster.pass(1000);
    const until = heldUntil(cluster) ?? expect.fail("nobody holds to it");
    cluster.away.add("a");
    for (const id of ["b", "c"]) cluster.give(id, { kind: "message", from: "a", message });
    cluster.lead("b", { epoch: 2, mayFound: false });
    cluster.pass(until - cluster.now - MARGIN_MS);
    expect(leads(cluster, "b")).to.equal(false);
    cluster.pass(1000);
    expect(leads(cluster, "b")).to.equal(true);
  });

  it("nor by the leader itself in its next epoch", () => {
    const cluster = led();
    cluster.lead("a", { epoch: 2, mayFound: false });
    cluster.pass(100);
    expect(cluster.effects("a", "leading").map(({ position: { epoch } }) => epoch)).to.deep.equal([1, 2]);
  });

  it("holds on after a restart, for as long as it may have said before", () => {
    const cluster = led();
    cluster.away.add("a");
    for (const id of ["b", "c"]) cluster.restart(id);
    const { now } = cluster;
    cluster.lead("b", { epoch: 2, mayFound: false });
    cluster.pass(now + 7000 - cluster.now - MARGIN_MS);
    expect(leads(cluster, "b")).to.equal(false);
    cluster.pass(500 + 2 * MARGIN_MS);
    expect(leads(cluster, "b")).to.equal(true);
  });

  it("is one of the next set as well before the set changes again", () => {
    const cluster = new Cluster(["a", "b", "c", "d", "e"], HOLD);
    cluster.lead("a", { epoch: 1, replicas: SET });
    cluster.pass(1000);
    // d and e keep all that they are told, and hold to nobody.
    cluster.loses = (_from, to, { kind }) => kind === "hold" && (to === "d" || to === "e");
    cluster.give("a", { kind: "wish-replicas", replicas: ["a", "d", "e"] });
    cluster.pass(20_000);
    const replicas = cluster.of("a").replication.report().replicas ?? [];
    // Together they are no majority that could promise anything to another one.
    expect(replicas.filter((id) => !SET.includes(id)).length * 2).to.be.at.most(replicas.length);
    cluster.loses = () => false;
    cluster.pass(5000);
    expect(cluster.of("a").replication.report().replicas).to.deep.equal(["a", "d", "e"]);
  });
});
