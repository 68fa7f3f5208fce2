import { fileSnapshotEntry, fileSnapshotName, MAX_MANUAL_SNAPSHOTS } from "@cluster-os/api";
import { expect } from "chai";
import { findSnapshots, SAMPLE_SIZE, sampleOf, type AcknowledgedSnapshot } from "../snapshot-invariants.ts";

function manual(minute: number): AcknowledgedSnapshot {
  const name = fileSnapshotName("manual", Date.UTC(2026, 11, 31, 23, minute));
  return { name, directory: `.snap/${fileSnapshotEntry(name)}`, files: [] };
}

const entriesOf = (minutes: readonly number[]): string[] =>
  minutes.map((one) => fileSnapshotEntry(manual(one).name));
const range = (from: number, length: number): number[] => Array.from({ length }, (_, at) => from + at);

describe("the invariants of snapshots", () => {
  it("finds a missing snapshot, and ignores scheduled and unacknowledged ones", () => {
    const entries = [...entriesOf([1, 3]), fileSnapshotEntry(fileSnapshotName("hourly", 0)), ""];
    expect(findSnapshots([manual(1), manual(2)], entries)).to.deep.equal({
      present: [manual(1)],
      lost: [manual(2)],
    });
  });

  it("accepts a removal only if the limit of newer manual snapshots is reached", () => {
    const lostAmong = (entries: readonly string[]): unknown => findSnapshots([manual(50)], entries).lost;
    const tooFew = entriesOf(range(51, MAX_MANUAL_SNAPSHOTS - 1));
    const weekly = fileSnapshotEntry(fileSnapshotName("weekly", Date.UTC(2027, 5)));
    expect(lostAmong(entriesOf(range(51, MAX_MANUAL_SNAPSHOTS)))).to.deep.equal([]);
    expect(lostAmong([...tooFew, weekly, ...entriesOf([49])])).to.deep.equal([manual(50)]);
  });

  it("samples the files that were flushed last", () => {
    const files = range(1, SAMPLE_SIZE + 3).map(String);
    expect(sampleOf({ ...manual(1), files })).to.deep.equal(files.slice(3));
  });
});
