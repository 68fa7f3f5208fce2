import { expect } from "chai";
import type { ReplicationInput } from "../src/protocol.ts";
import { FAILURES_UNTIL_STALL, StallDetector } from "../src/stall.ts";

const position = { epoch: 1, sequence: 2 };
const read: ReplicationInput = { kind: "captured", ticket: 1, entries: [] };
const written: ReplicationInput = { kind: "committed", position };
const unreadable = (reason = "unreadable"): ReplicationInput => ({
  kind: "capture-failed",
  ticket: 1,
  reason,
});
const full: ReplicationInput = { kind: "commit-failed", position, reason: "disk full" };
const times = (count: number, ...inputs: ReplicationInput[]) =>
  Array.from({ length: count }, () => inputs).flat();
const N = FAILURES_UNTIL_STALL;

describe("a leader's stall", () => {
  const cases: [name: string, inputs: ReplicationInput[], reason: string | undefined][] = [
    ["does not start after a few failed scans", times(N - 1, unreadable()), undefined],
    [
      "does not start with failures between successes",
      times(N, unreadable(), read, full, written),
      undefined,
    ],
    ["starts when scans keep failing", times(N, unreadable()), "unreadable"],
    ["starts when writes keep failing, although scans succeed", times(N, read, full), "disk full"],
    ["keeps its first reason", [...times(N, unreadable()), unreadable("other")], "unreadable"],
    ["continues after a write while scans fail", [...times(N, unreadable()), written], "unreadable"],
    ["ends with a successful scan", [...times(N, unreadable()), read], undefined],
    ["ends with a successful write", [...times(N, full), written], undefined],
  ];
  for (const [name, inputs, reason] of cases) {
    it(name, () => {
      const detector = new StallDetector();
      for (const input of inputs) detector.observe(input);
      expect(detector.reason).to.equal(reason);
    });
  }
});
