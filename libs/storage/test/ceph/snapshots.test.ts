import { fileSnapshotName, FileSnapshotSchedule, parseFileSnapshots } from "@cluster-os/api";
import { expect } from "chai";
import {
  clientEntity,
  monitorEntities,
  planKeys,
  planSnapshots,
  snapshotEntity,
  type SnapshotInput,
} from "../../src/ceph/index.ts";
import { desired, healthy, KEY, member } from "./cluster.ts";

const HOUR_MS = 3_600_000;
const NOW = Date.parse("2026-03-04T14:30:00Z");
const ROOMY = { nearFull: false, full: false, usedBytes: 2 ** 33 };
const NEAR_FULL = { ...ROOMY, nearFull: true };
const FULL = { ...NEAR_FULL, full: true };

function plan(names: readonly string[], input: Partial<SnapshotInput> = {}) {
  const defaults = {
    schedule: FileSnapshotSchedule.parse({}),
    space: ROOMY,
    usedBytesBefore: undefined,
    wallTime: NOW,
  };
  return planSnapshots({ ...defaults, snapshots: parseFileSnapshots(names), ...input });
}

function afterHours(hours: number, names: string[] = []): string[] {
  for (let hour = 1 - hours; hour <= 0; hour++) {
    const { create, remove } = plan(names, { wallTime: NOW + hour * HOUR_MS });
    names = [...names, ...create].filter((name) => !remove.includes(name));
  }
  return names;
}

describe("the snapshots' schedule", () => {
  const month = afterHours(800);

  it("keeps 24 hourly, 7 daily and 4 weekly ones, and takes each once", () => {
    const counts = ["hourly", "daily", "weekly"].map(
      (kind) => month.filter((name) => name.startsWith(kind)).length,
    );
    expect(counts).to.deep.equal([24, 7, 4]);
    expect(month).to.include.members(["hourly-2026-03-04T143000Z", "weekly-2026-03-02T003000Z"]);
    expect(plan(month)).to.deep.equal({ create: [], remove: [] });
  });

  it("replaces only one of each kind after a year without power", () => {
    expect(plan(month, { wallTime: NOW + 9000 * HOUR_MS }).remove).to.have.length(3);
  });

  it("recovers from a clock that was ahead", () => {
    const future = Array.from({ length: 24 }, (_, hour) =>
      fileSnapshotName("hourly", NOW + (9000 + hour) * HOUR_MS),
    );
    expect(afterHours(24, future)).to.deep.equal(afterHours(24));
  });

  it("changes nothing without a schedule, and removes a kind whose count is 0", () => {
    expect(plan(month, { schedule: undefined, wallTime: NOW + HOUR_MS })).to.deep.equal({
      create: [],
      remove: [],
    });
    expect(plan(month, { schedule: FileSnapshotSchedule.parse({ daily: 0 }) }).remove).to.have.length(7);
  });

  it("expires a backup's leftover, but no manual or foreign snapshot", () => {
    const names = [
      "backup-2026-01-01T000000Z",
      "backup-2026-03-01T000000Z",
      "manual-2020-01-01T000000Z",
      "mine",
    ];
    expect(plan(names).remove).to.deep.equal([names[0]]);
  });
});

describe("snapshots when space is short", () => {
  const backup = "backup-2026-02-28T000000Z";
  const others = ["weekly-2026-03-01T000000Z", "manual-2026-03-02T000000Z", "daily-2026-03-03T000000Z"];
  const all = [...others.toReversed(), backup, "mine"];
  for (const [title, names, input, remove] of [
    ["the oldest goes", all, { space: NEAR_FULL }, others.slice(0, 1)],
    [
      "the older half goes when it is full, also without a schedule",
      all,
      { space: FULL, schedule: undefined },
      others.slice(0, 2),
    ],
    ["none goes while Ceph is freeing space", all, { space: FULL, usedBytesBefore: 2 ** 34 }, []],
    ["a backup's stays while writes work", [backup], { space: NEAR_FULL }, []],
    ["a backup's goes last", [backup, "mine"], { space: FULL }, [backup]],
  ] as const)
    it(title, () => void expect(plan(names, input)).to.deep.equal({ create: [], remove }));
});

describe("the permission to change snapshots", () => {
  it("is in no mount's key", () => {
    for (const { caps } of [clientEntity("n1"), monitorEntities("n1").quota])
      expect(caps["mds"]).to.match(/^allow rwp? /);
  });

  it("goes to the listed nodes, until they are unlisted or revoked", () => {
    const { name, caps } = snapshotEntity("n2");
    const ceph = healthy();
    const listed = { ...desired(), snapshotNodes: ["n2"] };
    expect(planKeys(ceph, listed, [])[0]?.input?.match(/^\[.*/gm)).to.deep.equal([`[${name}]`]);
    ceph.auth.auth_dump.push({ entity: name, key: KEY, caps });
    expect(planKeys(ceph, listed, [])).to.deep.equal([]);
    for (const spec of [desired(), { ...listed, members: [member(2, "revoked")] }])
      expect(planKeys(ceph, spec, [])).to.deep.include({ arguments: { prefix: "auth rm", entity: name } });
  });
});
