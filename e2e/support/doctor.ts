import { DoctorReport, type DoctorFinding } from "@cluster-os/api";
import { expect } from "chai";
import { clusterOs } from "./cluster-os.ts";
import { waitFor } from "./scenario.ts";

/** Returns the findings of `cluster-os doctor` on a machine. */
export async function examine(machine: string): Promise<readonly DoctorFinding[]> {
  const { exitCode, stdout } = await clusterOs(["doctor", machine, "-o", "json"]);
  const [report] = DoctorReport.parse(JSON.parse(stdout));
  expect(exitCode, "1 if there are findings").to.equal(report?.findings.length === 0 ? 0 : 1);
  return report?.findings ?? [];
}

/** Returns the kinds of the findings on a machine. */
export async function findingKinds(machine: string): Promise<readonly string[]> {
  return (await examine(machine)).map(({ kind }) => kind);
}

/** Waits for a finding of this kind, and returns the first. */
export function waitForFinding(machine: string, kind: string, timeoutMs = 30_000): Promise<DoctorFinding> {
  return waitFor(async () => (await examine(machine)).find((one) => one.kind === kind), {
    what: `the finding ${kind} of ${machine}`,
    timeoutMs,
    everyMs: 500,
  });
}
