import { SelftestResult, type SelftestReport } from "@cluster-os/api";
import { renderTable } from "../../output/table.ts";

const WORDS = { passed: "passed", warning: "warning", failed: "FAILED", "not-tested": "not tested" };

export function sortResults(results: readonly SelftestResult[]): SelftestResult[] {
  const order = SelftestResult.shape.check.options;
  return results.toSorted((one, other) => order.indexOf(one.check) - order.indexOf(other.check));
}

export function renderReport({ time, version, results }: SelftestReport): string {
  const rows = results.map(({ check, nodes, result, detail }) => [
    check,
    nodes.join(","),
    WORDS[result],
    detail,
  ]);
  const having = (wanted: string) => results.filter(({ result }) => result === wanted);
  const counts = Object.entries(WORDS).map(
    ([result, word]) => `${word.toLowerCase()}: ${having(result).length}`,
  );
  const steps = Map.groupBy([...having("failed"), ...having("warning")], ({ next }) => next);
  return [
    `Self-test of Cluster-OS ${version}, ${time}\n\n`,
    renderTable(["CHECK", "NODE", "RESULT", "DETAIL"], rows),
    `\n${counts.join(", ")}\n`,
    ...[...steps].map(
      ([next, group]) => `Next (${[...new Set(group.map(({ check }) => check))].join(", ")}): ${next}\n`,
    ),
  ].join("");
}
