import type { SelftestResult } from "@cluster-os/api";

export type Result = SelftestResult;
export type Check = Result["check"];

/** The last report of this node, as text. */
export const REPORT_PATH = "/var/lib/cluster-os/selftest.txt";

export function passed(check: Check, nodes: readonly string[], detail: string, value?: number): Result {
  return { check, nodes: [...nodes], result: "passed", detail, ...(value !== undefined && { value }) };
}

export function notTested(check: Check, nodes: readonly string[], detail: string): Result {
  return { check, nodes: [...nodes], result: "not-tested", detail };
}

export function failed(check: Check, nodes: readonly string[], detail: string, next?: string): Result {
  const where = nodes.join(" and ") || "a server";
  return {
    check,
    nodes: [...nodes],
    result: "failed",
    detail,
    next: next ?? `run \`cluster-os doctor\` on ${where}`,
  };
}

export function warned(result: Result, next: string): Result {
  return { ...result, result: "warning", next };
}
