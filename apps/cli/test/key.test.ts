import type { GossipKeyReport } from "@cluster-os/api";
import { expect } from "chai";
import { FakeLab, FakeMachine, NAMES, nodeStatus, revoked, type } from "./support.ts";

function report(stage: GossipKeyReport["stage"], held: readonly number[]): GossipKeyReport {
  const members = held.map((number, at) => ({
    name: NAMES[at] ?? "",
    status: "healthy" as const,
    number,
    isNewest: number === 2,
  }));
  return { number: 2, stage, members };
}

function labOf(...reports: readonly GossipKeyReport[]): FakeLab {
  const worker = new FakeMachine(1, nodeStatus(1, { role: "worker" }));
  const server = new FakeMachine(2, nodeStatus(2, { role: "server" }));
  for (const machine of [worker, server]) machine.ringKeys = [...reports];
  return new FakeLab(worker, server);
}

describe("cluster-os key", () => {
  it("rotates on a server, and waits until all members encrypt with the new key", async () => {
    const lab = labOf(report("staged", [1, 2, 1]), report("staged", [2, 2, 1]), report("active", [2, 2, 2]));
    const { exitCode, stdout } = await type("key rotate", { lab });
    expect(exitCode).to.equal(0);
    expect(stdout).to.equal(
      [
        "Ring key 2 is active; 3 of 3 live members have it",
        "MEMBER         STATUS    RING KEY",
        ...NAMES.map((name) => `${name}   healthy   2`),
        "",
      ].join("\n"),
    );
    expect(lab.present[0]!.polls, "queries the server").to.equal(0);
  });

  it("reports the progress if the rotation takes too long", async () => {
    const { stdout } = await type("key rotate", { lab: labOf(report("staged", [2, 2, 1])) });
    expect(stdout).to.include("Ring key 2 is being distributed; 2 of 3 live members have it");
  });

  it("shows the status as JSON", async () => {
    const { stdout } = await type("key status -o json", { lab: labOf(report("active", [2, 2, 1])) });
    expect(JSON.parse(stdout)).to.deep.equal(report("active", [2, 2, 1]));
  });

  it("does not query a revoked node, which knows no newer key", async () => {
    const lab = labOf(report("active", [2, 2, 2]));
    const [first] = lab.present as [FakeMachine, FakeMachine];
    first.ringKeys = [{ ...report("active", [1, 1, 1]), number: 1 }];
    first.response = revoked(nodeStatus(1));
    const { stdout } = await type("key status -o json", { lab });
    expect(JSON.parse(stdout)).to.deep.equal(report("active", [2, 2, 2]));
    await type("key rotate", { lab });
    expect(first.polls).to.equal(0);
  });

  it("shows a revoked node's own view when run on that node", async () => {
    const localHost = new FakeMachine(1, revoked(nodeStatus(1)));
    localHost.ringKeys = [report("active", [1, 1, 1])];
    const { exitCode } = await type("key status", { lab: new FakeLab(), localHost });
    expect(exitCode).to.equal(0);
  });

  it("names the servers on a worker", async () => {
    const worker = new FakeMachine(1, nodeStatus(1, { role: "worker" }));
    const { exitCode, stderr } = await type("key rotate", { lab: new FakeLab(), localHost: worker });
    expect(exitCode).to.equal(1);
    expect(stderr).to.include("only a server can rotate the ring key");
  });

  it("rejects an unknown or missing subcommand", async () => {
    expect((await type("key turn", { lab: labOf() })).exitCode).to.equal(2);
    expect((await type("key", { lab: labOf() })).exitCode).to.equal(2);
  });
});
