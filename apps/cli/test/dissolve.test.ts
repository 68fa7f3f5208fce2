import { expect } from "chai";
import { FakeLab, FakeMachine, nodeStatus, type } from "./support.ts";

const ANNOTATE =
  'patch configmaps/cluster-merger {"metadata":{"annotations":{"cluster-os.dev/given-up":"by-hand"}}}';

function server(...problems: readonly string[]): FakeMachine {
  const status = nodeStatus(1);
  return new FakeMachine(1, {
    ...status,
    problems: problems.map((kind) => ({ kind, message: "a problem" })),
  });
}

describe("cluster-os dissolve", () => {
  it("shows what would happen and changes nothing without --yes", async () => {
    const machine = server("other-cluster");
    const { exitCode, stdout } = await type("dissolve m1", { lab: new FakeLab(machine) });
    expect(exitCode).to.equal(0);
    expect(stdout).to.include("would be deleted").and.to.include("--yes");
    expect(machine.ran).to.deep.equal([]);
  });

  it("abandons the cluster with --yes", async () => {
    const machine = server("other-cluster");
    const { exitCode, stdout } = await type("dissolve m1 --yes", { lab: new FakeLab(machine) });
    expect(exitCode).to.equal(0);
    expect(stdout).to.include("dissolves");
    expect(machine.ran).to.deep.equal([ANNOTATE]);
  });

  it("fails if there is no other cluster to join", async () => {
    const machine = server();
    const { exitCode, stderr } = await type("dissolve m1 --yes", { lab: new FakeLab(machine) });
    expect(exitCode).to.equal(1);
    expect(stderr).to.include("no other cluster with the same join key was discovered");
    expect(machine.ran).to.deep.equal([]);
  });
});
