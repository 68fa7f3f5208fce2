import { expect } from "chai";
import { parseDeadline, parseTime } from "../src/commands/shutdown/times.ts";
import { FakeLab, FakeMachine, NAMES, NOW_MS, type } from "./support.ts";

/** A server whose squeue lists these jobs. */
function server(...jobs: readonly (readonly [id: string, requeue: string, name: string])[]) {
  const machine = new FakeMachine(1);
  machine.capture = (argv) => {
    const separator = /JobArrayID:([^\d,][^,]*)/.exec(argv.join())?.[1];
    const rows = jobs.map(([id, requeue, name]) =>
      [id, "RUNNING", "ada", "1:00", "1", requeue, name, "", "\n"].join(separator),
    );
    return Promise.resolve({ exitCode: 0, stdout: rows.join(""), stderr: "" });
  };
  return machine;
}

describe("cluster-os shutdown", () => {
  it("lists the jobs by their fate without loans, and orders nothing without consent", async () => {
    const machine = server(["7", "1", "train"], ["8", "0", "once\u001b"], ["9", "0", `pod-loan@${NAMES[0]}`]);
    const { exitCode, stdout, stderr } = await type("shutdown", { lab: new FakeLab(machine) });
    expect(stdout).to.match(
      /restart from the beginning[^]*7 +ada.*train[^]*cannot be requeued[^]*8 +ada.*once\?/,
    );
    expect(stdout).not.to.include("pod-loan");
    expect([exitCode, machine.ran]).to.deep.equal([1, ['shutdown {"action":"check"}']]);
    expect(stderr).to.include("--yes");
  });

  it("orders it although SLURM is down, and names a node that it missed", async () => {
    const machine = new FakeMachine(1);
    machine.shutdown.nodes[2]!.problem = "it is off or unreachable";
    const { exitCode, stdout } = await type("shutdown --yes --at +1h --deadline 3m", {
      lab: new FakeLab(machine),
    });
    expect(exitCode).to.equal(0);
    expect(machine.ran.at(-1)).to.equal(
      `shutdown {"atMs":${NOW_MS + 3_600_000},"deadlineS":180,"action":"order"}`,
    );
    expect(stdout)
      .to.include("Cannot list the jobs")
      .and.include("2 nodes")
      .and.include(`did not reach ${NAMES[2]}`);
  });

  it("fails to cancel while a server may still have the plan", async () => {
    const machine = server();
    machine.shutdown.nodes[1]!.problem = "timed out";
    const { exitCode, stderr } = await type("shutdown --cancel", { lab: new FakeLab(machine) });
    expect(exitCode).to.equal(1);
    expect(stderr).to.include(NAMES[1]);
  });

  it("reads local times, and takes a time of day as its next occurrence", () => {
    const now = new Date(2027, 1, 28, 17, 30).getTime();
    for (const [text, expected] of [
      ["18:00", new Date(2027, 1, 28, 18)],
      ["7:05", new Date(2027, 2, 1, 7, 5)],
      ["2027-03-05 18:00", new Date(2027, 2, 5, 18)],
      ["2027-03-05T18:00", new Date(2027, 2, 5, 18)],
      ["+1h30m", new Date(2027, 1, 28, 19)],
    ] as const)
      expect(parseTime(text, now), text).to.equal(expected.getTime());
    for (const text of [
      "",
      "6pm",
      "24:00",
      "18",
      "+5",
      "+0m",
      "2027-02-30 10:00",
      "2027-13-01 10:00",
      "2027-02-28 17:30",
      "2037-01-01 10:00",
    ])
      expect(() => parseTime(text, now), text).to.throw("--at");
    for (const text of ["", "5", "59s", "31m", "-5m"])
      expect(() => parseDeadline(text), text).to.throw("from 1m to 30m");
  });
});
