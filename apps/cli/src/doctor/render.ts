import type { DoctorReport } from "@cluster-os/api";
import { quantity } from "@cluster-os/std";

/** Renders doctor's report as text, node by node, with errors first. */
export function renderReport(reports: DoctorReport): string {
  return reports.map(renderHost).join("\n");
}

function renderHost({ machine, node, findings, advice = [], unread }: DoctorReport[number]): string {
  const called = node === undefined ? machine : `${machine} (${node})`;
  const count = quantity(findings.length, "finding");
  const lines = [
    findings.length === 0 ? `${called}: no problems found` : `${called}: ${count}`,
    ...findings.flatMap(({ severity, kind, what, why, remedy }) => [
      `  ${severity === "error" ? "ERROR  " : "warning"}  ${what}  [${kind}]`,
      `           why: ${why}`,
      `           fix: ${remedy}`,
    ]),
    ...advice.flatMap(({ kind, what, why, remedy }) => [
      `  advice   ${what}  [${kind}]`,
      `           why: ${why}`,
      `           fix: ${remedy}`,
    ]),
    ...(unread.length === 0 ? [] : [`  could not be read: ${unread.join(", ")} (try again as root)`]),
  ];
  return lines.map((line) => `${line}\n`).join("");
}
