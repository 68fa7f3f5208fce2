/** The part of `cluster-os upgrade` that upgrades Cluster-OS itself. */
import { RELEASE_TIMEOUT_SECONDS, type ReleaseReport, type ReleaseRequest } from "@cluster-os/api";
import { delay } from "@cluster-os/std/drivers";
import { UsageError, type Context } from "../command.ts";
import type { Host } from "../hosts.ts";
import { renderTable } from "../output/table.ts";
import { findServer, waitForServer } from "../site.ts";

export function parseTimeout(text: string | undefined): Pick<ReleaseRequest, "timeoutSeconds"> {
  if (text === undefined) return {};
  const { min, max } = RELEASE_TIMEOUT_SECONDS;
  const timeoutSeconds = Number(text);
  if (/^\d+$/.test(text) && timeoutSeconds >= min && timeoutSeconds <= max) return { timeoutSeconds };
  throw new UsageError(`--timeout must be a number of seconds from ${min} to ${max}`);
}

export async function upgradeRelease(
  request: ReleaseRequest,
  format: "text" | "json",
  context: Context,
): Promise<number> {
  let report = await (await waitForServer(context)).upgradeRelease(request);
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
  stdout.write(format === "json" ? `${JSON.stringify(report, undefined, 2)}\n` : lineOf(report) + table);
  return report.state === "stopped" ? 1 : 0;
}

/** One line for `status`. Empty if no upgrade is unfinished, and on a node that is not a ready server. */
export async function describeRelease(host: Host | undefined): Promise<string> {
  const report = await host
    ?.api()
    .then((api) => api.release(AbortSignal.timeout(5_000)))
    .catch(() => undefined);
  return report?.nodes.some(({ state }) => state === "pending" || state === "upgrading")
    ? lineOf(report)
    : "";
}

function lineOf({ version, state, what, nodes }: ReleaseReport): string {
  if (version === undefined) return `${what}\n`;
  const count = nodes.filter((node) => node.state === "upgraded").length;
  return `Upgrade to ${version} (${state}, ${count} of ${nodes.length} nodes): ${what}\n`;
}
