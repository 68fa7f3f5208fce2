/** The part of `cluster-os upgrade` that upgrades Cluster-OS and Debian. */
import {
  DEBIAN_OVERDUE_DAYS,
  DebianMirror,
  RELEASE_TIMEOUT_SECONDS,
  type DebianAgeReport,
  type ReleaseReport,
  type ReleaseRequest,
} from "@cluster-os/api";
import { UsageError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import type { Context } from "../cluster/context.ts";
import type { Host } from "../cluster/hosts.ts";
import { findServer } from "../cluster/site.ts";
import { renderTable } from "../output/table.ts";

const DAY_MS = 86_400_000;
const TITLES = { debian: "Debian update", driver: "Driver installation" };

export function parseTimeout(text: string | undefined): Pick<ReleaseRequest, "timeoutSeconds"> {
  if (text === undefined) return {};
  const { min, max } = RELEASE_TIMEOUT_SECONDS;
  const timeoutSeconds = Number(text);
  if (/^\d+$/.test(text) && timeoutSeconds >= min && timeoutSeconds <= max) return { timeoutSeconds };
  throw new UsageError(`--timeout must be a number of seconds from ${min} to ${max}`);
}

export function parseMirror(mirror: string | undefined): { mirror?: string } {
  if (mirror === undefined) return {};
  const { error } = DebianMirror.safeParse(mirror);
  if (error) throw new UsageError(`--mirror ${error.issues[0]?.message ?? "is not valid"}`);
  return { mirror };
}

/** Prints a rollout's progress until it ends, and returns the exit code. */
export async function followRelease(
  first: ReleaseReport,
  format: "text" | "json",
  context: Context,
): Promise<number> {
  let report = first;
  let printed = "";
  while (report.state === "upgrading" || report.state === "waiting") {
    if (format === "text" && report.what !== printed) context.stdout.write(lineOf(report));
    printed = report.what;
    await delay(4 * context.pollMs);
    // The server restarts during its own upgrade.
    const next = await findServer(context)
      .then((server) => server.release())
      .catch(() => undefined);
    report = next ?? report;
  }
  const exitCode = showRelease(report, format, context);
  return report.state === "none" ? 1 : exitCode;
}

export function showRelease(report: ReleaseReport, format: "text" | "json", { stdout }: Context): number {
  const rows = report.nodes.map(({ name, role, version, state }) => [name, role, version, state]);
  const table = rows.length === 0 ? "" : renderTable(["NODE", "ROLE", "CLUSTER-OS", "STATE"], rows);
  const held = report.heldBack ? `Held back: ${report.heldBack.join(", ")}\n` : "";
  const text = lineOf(report) + table + describeChanges(report) + held;
  stdout.write(format === "json" ? `${JSON.stringify(report, undefined, 2)}\n` : text);
  return report.state === "stopped" ? 1 : 0;
}

/** Lists what a dry run found, once for all nodes that have the same changes. */
function describeChanges({ nodes }: ReleaseReport): string {
  const groups = Map.groupBy(
    nodes.filter(({ changes }) => changes),
    ({ changes = [], needsReboot }) => {
      if (changes.length === 0 && !needsReboot) return "up to date\n";
      const lines = changes.map(
        ({ name, from, to }) => `  ${name} ${from === undefined ? `${to} (new)` : `${from} -> ${to}`}\n`,
      );
      return `${count(changes.length, "package")}, ${needsReboot ? "reboot" : "no reboot"}\n${lines.join("")}`;
    },
  );
  return [...groups].map(([text, group]) => `${group.map(({ name }) => name).join(", ")}: ${text}`).join("");
}

/** The lines for `status`. Only a ready server knows of an unfinished upgrade. */
export async function describeRelease(host: Host | undefined, nowMs: number): Promise<string> {
  const api = host?.api();
  const [report, age] = await Promise.all([
    api?.then((one) => one.release(AbortSignal.timeout(5_000))).catch(() => undefined),
    api?.then((one) => one.debianAge(AbortSignal.timeout(5_000))).catch(() => undefined),
  ]);
  const held = report?.heldBack?.length ?? 0;
  const hasPending = report?.nodes.some(({ state }) => state === "pending" || state === "upgrading");
  // A finished update does not serve nodes that return or join.
  const isUnfinished = hasPending && !(report?.kind && report.state === "done");
  return [
    report && isUnfinished ? lineOf(report) : "",
    age ? describeAge(age, nowMs) : "",
    held > 0
      ? `The last update held back ${count(held, "package")}; see \`cluster-os upgrade status\`\n`
      : "",
  ].join("");
}

export function describeAge({ nodes }: DebianAgeReport, nowMs: number): string {
  const known = nodes.flatMap(({ name, updatedAt }) =>
    updatedAt === undefined ? [] : { name, at: Date.parse(updatedAt) },
  );
  const [oldest] = known.toSorted((left, right) => left.at - right.at);
  if (!oldest) return "";
  const days = Math.max(0, Math.floor((nowMs - oldest.at) / DAY_MS));
  const parts = [
    `last ${count(days, "day")} ago on the oldest node (${oldest.name})`,
    ...(days >= DEBIAN_OVERDUE_DAYS ? ["overdue, run `cluster-os upgrade --debian`"] : []),
    ...(known.length < nodes.length ? [`unknown on ${count(nodes.length - known.length, "node")}`] : []),
  ];
  return `Debian updates: ${parts.join("; ")}\n`;
}

function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? "" : "s"}`;
}

function lineOf({ kind, version, state, what, nodes }: ReleaseReport): string {
  if (kind === undefined && version === undefined) return `${what}\n`;
  const upgraded = nodes.filter((node) => node.state === "upgraded").length;
  return `${kind ? TITLES[kind] : `Upgrade to ${version}`} (${state}, ${upgraded} of ${nodes.length} nodes): ${what}\n`;
}
