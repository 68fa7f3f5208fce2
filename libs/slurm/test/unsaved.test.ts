import { expect } from "chai";
import { unsavedNode, unsavedStart, type NodeView, type RunningJob } from "@cluster-os/slurm";

const job = (startedAt: number): RunningJob => ({ id: startedAt, startedAt });

describe("unsavedStart", () => {
  const cases: readonly {
    name: string;
    starts: readonly number[];
    savedAtMs: number;
    nowMs: number;
    expected: number | undefined;
  }[] = [
    { name: "finds nothing if no job runs", starts: [], savedAtMs: 0, nowMs: 900_000, expected: undefined },
    {
      name: "ignores a job that started before the save",
      starts: [99],
      savedAtMs: 100_400,
      nowMs: 900_000,
      expected: undefined,
    },
    {
      name: "finds a job that started after the save",
      starts: [99, 110],
      savedAtMs: 100_400,
      nowMs: 900_000,
      expected: 110,
    },
    {
      name: "finds a job that started in the second of the save",
      starts: [100],
      savedAtMs: 100_900,
      nowMs: 106_000,
      expected: 100,
    },
    {
      name: "waits until the save is overdue",
      starts: [100],
      savedAtMs: 100_900,
      nowMs: 105_900,
      expected: undefined,
    },
  ];
  for (const { name, starts, savedAtMs, nowMs, expected } of cases)
    it(name, () => expect(unsavedStart(starts.map(job), savedAtMs, nowMs)?.id).to.equal(expected));
});

describe("unsavedNode", () => {
  const node = (name: string): NodeView => ({
    name,
    states: ["IDLE"],
    reason: "",
    reasonBy: "",
    comment: "",
  });
  const saved = Buffer.from("\0\0\0\x05n-a2\0\0\0\0\x04n-b\0", "latin1");
  const cases: readonly (readonly [string, readonly string[], Buffer | undefined, string | undefined])[] = [
    ["finds nothing if there are no nodes", [], undefined, undefined],
    ["finds any node before the first save", ["n-b"], undefined, "n-b"],
    ["ignores nodes that are in the file", ["n-b", "n-a2"], saved, undefined],
    ["finds a node that registered after the save", ["n-b", "n-c"], saved, "n-c"],
    ["finds a node whose name is a prefix of a saved one", ["n-a2", "n-a"], saved, "n-a"],
  ];
  for (const [name, names, file, expected] of cases)
    it(name, () => expect(unsavedNode(names.map(node), file)?.name).to.equal(expected));
});
