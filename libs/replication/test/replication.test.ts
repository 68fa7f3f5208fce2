import { expect } from "chai";
import { Cluster } from "./support/cluster.ts";

const SET = ["a", "b", "c"];

describe("replication", () => {
  it("bootstraps, replicates every change to all nodes and acknowledges it", () => {
    const cluster = new Cluster(SET);
    cluster.of("a").directory.set("job_state", "one");
    cluster.lead("a", { epoch: 1 });
    cluster.pass(100);
    expect(cluster.effects("a", "leading")).to.have.length(1);
    cluster.write("a", "job_state", "two");
    cluster.pass(100);
    expect(cluster.effects("a", "acknowledged").at(-1)?.position).to.deep.equal({ epoch: 1, sequence: 2 });
    for (const id of SET) {
      expect(cluster.of(id).replication.report().position, id).to.deep.equal({ epoch: 1, sequence: 2 });
    }
  });

  it("fails over to the snapshot that a majority has", () => {
    const cluster = new Cluster(SET);
    cluster.lead("a", { epoch: 1 });
    cluster.write("a", "job_state", "kept");
    cluster.pass(100);
    cluster.partitioned.add("a");
    cluster.lead("b", { epoch: 2, mayFound: false });
    cluster.pass(100);
    expect(cluster.effects("b", "leading")).to.have.length(1);
    expect(cluster.of("b").directory.get("job_state")).to.equal("kept");
    cluster.partitioned.clear();
    cluster.write("a", "job_state", "too late");
    cluster.pass(3_000);
    expect(cluster.effects("a", "deposed")).to.have.length(1);
    expect(cluster.of("c").replication.report().promised).to.equal(2);
  });

  it("makes a lagging candidate fetch the newest snapshot before it leads", () => {
    const cluster = new Cluster(SET);
    cluster.partitioned.add("c");
    cluster.lead("a", { epoch: 1 });
    cluster.write("a", "job_state", "unknown to c");
    cluster.pass(100);
    cluster.partitioned.delete("c");
    cluster.partitioned.add("a");
    cluster.lead("c", { epoch: 2, mayFound: false });
    cluster.pass(1_000);
    expect(cluster.of("c").directory.get("job_state")).to.equal("unknown to c");
    expect(cluster.effects("c", "leading")).to.have.length(1);
  });

  it("does not lead without a majority, and reports the missing replicas", () => {
    const cluster = new Cluster(SET);
    cluster.partitioned.add("b").add("c");
    cluster.lead("a", { epoch: 1 });
    cluster.pass(1_000);
    expect(cluster.effects("a", "leading")).to.have.length(0);
    expect(cluster.of("a").replication.role).to.deep.equal({
      kind: "candidate",
      epoch: 1,
      waitingFor: "1 of 3 replicas are available, 2 are needed; no response from b, c",
    });
    cluster.partitioned.clear();
    cluster.pass(1_000);
    expect(cluster.effects("a", "leading")).to.have.length(1);
  });

  it("recovers from the last remaining replica, and the others follow when they return", () => {
    const cluster = new Cluster(SET);
    cluster.lead("a", { epoch: 1 });
    cluster.write("a", "job_state", "kept");
    cluster.pass(200);
    cluster.partitioned.add("a").add("b");
    cluster.lead("c", { epoch: 2, mayFound: false, isRecovery: true });
    cluster.pass(1_000);
    expect(cluster.effects("c", "leading").map(({ replicas }) => replicas)).to.deep.equal([["c"]]);
    expect(cluster.of("c").directory.get("job_state")).to.equal("kept");
    cluster.write("c", "job_state", "later");
    cluster.step("c", { kind: "wish-replicas", replicas: SET });
    cluster.partitioned.clear();
    cluster.pass(10_000);
    expect(cluster.effects("a", "deposed")).to.have.length(1);
    cluster.partitioned.add("c");
    cluster.lead("b", { epoch: 3, mayFound: false });
    cluster.pass(1_000);
    expect(cluster.of("b").directory.get("job_state")).to.equal("later");
  });

  it("recovers from the local directory if no snapshot remains", () => {
    const cluster = new Cluster(SET);
    cluster.partitioned.add("a").add("b");
    cluster.lead("c", { epoch: 2, mayFound: false, isRecovery: true });
    cluster.pass(1_000);
    expect(cluster.effects("c", "leading").map(({ replicas }) => replicas)).to.deep.equal([["c"]]);
  });

  it("sends differences to current followers and the full manifest to lagging ones", () => {
    const cluster = new Cluster(SET);
    cluster.lead("a", { epoch: 1 });
    cluster.pass(200);
    const sent = (): readonly string[] =>
      cluster.effects("a", "send").flatMap(({ to, message: { kind } }) => {
        return kind === "offer" || kind === "change" ? [`${to} ${kind}`] : [];
      });
    expect(sent()).to.deep.equal(["b offer", "c offer"]);
    cluster.write("a", "job_state", "one");
    cluster.pass(200);
    expect(sent().slice(2)).to.deep.equal(["b change", "c change"]);
    cluster.drops = (_from, to, { kind }) => to === "c" && kind === "change";
    cluster.write("a", "job_state", "two");
    cluster.pass(1_500);
    expect(cluster.of("c").replication.report().position?.sequence).to.equal(2);
    cluster.pass(2_000);
    expect(cluster.of("c").replication.report().position?.sequence).to.equal(3);
    expect(sent().at(-1)).to.equal("c offer");
  });

  it("pauses after a slow scan", () => {
    const cluster = new Cluster(SET);
    cluster.lead("a", { epoch: 1 });
    cluster.pass(1_000);
    cluster.of("a").isDiskSlow = true;
    cluster.write("a", "job_state", "one");
    cluster.pass(200);
    cluster.diskCatchesUp("a");
    const scans = cluster.effects("a", "capture").length;
    cluster.write("a", "job_state", "two");
    cluster.pass(400);
    expect(cluster.effects("a", "capture")).to.have.length(scans);
    cluster.pass(400);
    expect(cluster.effects("a", "capture")).to.have.length(scans + 1);
  });

  it("does not bootstrap without mayFound", () => {
    const cluster = new Cluster(SET);
    cluster.lead("b", { epoch: 3, mayFound: false });
    cluster.pass(1_000);
    expect(cluster.effects("b", "leading")).to.have.length(0);
    expect(cluster.of("b").replication.role)
      .to.have.property("waitingFor")
      .that.contains("none in the quorum has one");
  });
});
