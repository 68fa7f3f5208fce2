import { expect } from "chai";
import { isPartOpen, planCompletions } from "../../src/roles/slurm/completions.ts";

const LARGE = 200_000;
const parts = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, at) => `completions.${String(at + 1).padStart(8, "0")}`);

describe("slurm: the job completion log", () => {
  for (const { name, names, bytes, expected } of [
    { name: "stays while it is small", names: ["completions"], bytes: 1000, expected: undefined },
    {
      name: "is rotated when it is large",
      names: ["completions", "job_state"],
      bytes: LARGE,
      expected: { rotateTo: "completions.00000001", remove: [] },
    },
    {
      name: "gets the next number, and the oldest parts are deleted",
      names: [...parts(33).slice(1), "completions"],
      bytes: LARGE,
      expected: { rotateTo: "completions.00000034", remove: ["completions.00000002"] },
    },
  ])
    it(name, () => expect(planCompletions(names, bytes)).to.deep.equal(expected));

  for (const { name, names, expected } of [
    {
      name: "is still open as a rotated part if there is no new log",
      names: [...parts(2), "job_state"],
      expected: true,
    },
    { name: "has been reopened if there is a new log", names: [...parts(2), "completions"], expected: false },
    { name: "does not exist before a job has finished", names: ["job_state"], expected: false },
  ])
    it(name, () => expect(isPartOpen(names)).to.equal(expected));
});
