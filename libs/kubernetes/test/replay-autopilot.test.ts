import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { recordAutopilotRun, type Moment, type RecordedNode } from "@cluster-os/simulator";
import { findHyperkube } from "@cluster-os/tools/api-server";
import { expect } from "chai";
import { execa } from "execa";
import { coverageOf, KINDS } from "./replay/actions.ts";

/** Short runs that together cover every action and fault. `nx run kubernetes:replay-autopilot` replays any number. */
const SEEDS = [1, 2, 3, 4, 5, 7, 8, 11, 16, 17];
const MINUTES = 5;
const PROGRAM = join(import.meta.dirname, "replay/main.ts");

describe("simulation runs of the control plane", () => {
  it("cover every action and fault in the replayed sample", () => {
    const counts = SEEDS.map((seed) => coverageOf(recordAutopilotRun({ seed, durationS: MINUTES * 60 })));
    const missing = KINDS.filter((kind) => counts.every((count) => count[kind] === 0));
    expect(missing).to.deep.equal([]);
  });
});

describe("a real etcd compared with its model", function () {
  this.timeout(300_000);
  let directory: string;

  before(async function () {
    const found = await findHyperkube();
    const isRoot = process.geteuid?.() === 0;
    if ("missing" in found || !isRoot) {
      const why = "missing" in found ? found.missing : "needs root to create network namespaces";
      console.log(`      skipped: ${why}`);
      return this.skip();
    }
    directory = await mkdtemp(join(tmpdir(), "histories-"));
  });

  after(async () => {
    if (directory) await rm(directory, { recursive: true });
  });

  it(`matches the model at every moment of the seeds ${SEEDS.join(", ")}`, async () => {
    const { all, exitCode } = await run("--only", SEEDS.join(), "--minutes", String(MINUTES));
    expect(exitCode, all).to.equal(0);
  });

  it("reports the runs in which the model is wrong", async () => {
    const wrong = [
      { seed: 1, moments: [HEALTHY, poweredOff(3), afterRemoval(2, [1, 3])] },
      { seed: 2, moments: [HEALTHY, { ...poweredOff(2, 3), machines: [node(true), OFF, OFF] }] },
      {
        seed: 3,
        moments: [HEALTHY, { ...HEALTHY, machines: [node(false), node(true), node(true)] }],
      },
      { seed: 4, moments: [HEALTHY, { ...HEALTHY, members: HEALTHY.members.map(learner) }] },
      { seed: 5, moments: [HEALTHY, poweredOff(3), addingLearner(4)] },
    ];
    const file = join(directory, "wrong.json");
    await writeFile(file, JSON.stringify(wrong));
    const { all, exitCode } = await run("--file", file, "--limit", "15", "--jobs", "5");
    expect(exitCode).to.equal(1);
    expect(all).to.match(/seed 1, moment 2 .*to accept "remove" for node 2.*unhealthy cluster/);
    expect(all).to.match(/seed 2, moment 1 .*a majority for node 1/);
    expect(all).to.match(/seed 3, moment 1 .*node 1 acknowledged a write without a majority/);
    expect(all).to.match(/seed 4, moment 1 .*etcd lists 1, 2, 3 instead of 1 \(learner\)/);
    expect(all).to.match(/seed 5, moment 2 .*to accept "announce" for node 4.*unhealthy cluster/);
  });
});

function run(...args: readonly string[]) {
  return execa(process.execPath, ["--conditions=@cluster-os/source", PROGRAM, ...args], {
    all: true,
    reject: false,
  });
}

const OFF: RecordedNode = { power: "off", group: 0, hasMember: true, isServed: false };
const IDLE: RecordedNode = { power: "on", group: 0, hasMember: false, isServed: false };
/** Three servers and one spare node. */
const HEALTHY: Moment = {
  atS: 0,
  changes: [],
  members: [1, 2, 3].map((rank) => ({ rank, isLearner: false })),
  machines: [node(true), node(true), node(true), IDLE],
};

function node(isServed: boolean): RecordedNode {
  return { power: "on", group: 0, hasMember: true, isServed };
}

/** Returns the moment after these servers have lost power. */
function poweredOff(...ranks: readonly number[]): Moment {
  return {
    ...HEALTHY,
    atS: 1,
    machines: HEALTHY.machines.map((one, at) => (ranks.includes(at + 1) ? OFF : one)),
  };
}

/** Returns the moment after a live voter is removed although another voter is down. */
function afterRemoval(rank: number, left: readonly number[]): Moment {
  return {
    atS: 2,
    changes: [{ kind: "remove", rank }],
    members: left.map((one) => ({ rank: one, isLearner: false })),
    machines: [node(false), IDLE, OFF, IDLE],
  };
}

/** Returns the moment after a learner is added although a voter is down. */
function addingLearner(rank: number): Moment {
  const members = [...HEALTHY.members, { rank, isLearner: true }];
  return { ...poweredOff(3), atS: 2, changes: [{ kind: "announce", rank }], members };
}

function learner({ rank }: Moment["members"][number]) {
  return { rank, isLearner: true };
}
