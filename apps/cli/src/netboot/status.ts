import type { NetbootStatus } from "@cluster-os/api";
import { renderTable } from "../output/table.ts";
import type { NetbootHost } from "./host.ts";
import { FINISH_SECONDS, Offer, offerPath, readJson, reportPath, ServerReport } from "./offer.ts";

const OFF: NetbootStatus = { state: "off", addresses: [], pcs: [], warnings: [] };
/** A larger difference between the announced end and the real one means that the clock was set. */
const DRIFT_MS = 5_000;

/** The files count only while the server runs and its time is not over. */
export async function readStatus(host: NetbootHost, nowMs: number): Promise<NetbootStatus> {
  const [offer, report] = [
    readJson(offerPath(host.run), Offer),
    readJson(reportPath(host.run), ServerReport),
  ];
  if (!offer || !report || !(await host.unit.isActive())) return OFF;
  const extraMs = report.state === "finishing" ? FINISH_SECONDS * 1000 : 0;
  const endMs = nowMs + (offer.endsAt - host.uptime()) * 1000;
  if (endMs + extraMs <= nowMs) return OFF;
  const untilMs = extraMs + (Math.abs(endMs - offer.untilMs) < DRIFT_MS ? offer.untilMs : endMs);
  const lost = offer.lans.filter(({ address }) => !host.lans().some((lan) => lan.address === address));
  return {
    state: report.state,
    until: new Date(untilMs).toISOString().replace(/\.\d+/, ""),
    addresses: offer.lans.map((lan) => ({ interface: lan.interface, address: lan.address })),
    ...offer.summary,
    pcs: report.pcs,
    warnings: [
      ...offer.summary.warnings,
      ...lost.map(
        ({ address }) =>
          `this node no longer has the address ${address}; run \`cluster-os netboot start\` again`,
      ),
    ],
  };
}

export function renderStatus(status: NetbootStatus, nowMs: number): string {
  const { state, until, addresses, version, source, pcs, warnings } = status;
  if (until === undefined) return "Network boot is off.";
  const end = `until ${until} (${Math.max(1, Math.ceil((Date.parse(until) - nowMs) / 60_000))} min left).`;
  const rows = pcs.map(({ mac = "", address = "", stage, seenAt }) => [
    mac,
    address,
    stage,
    seenAt.replace(/\.\d+/, ""),
  ]);
  return [
    state === "on" ? `Network boot is on ${end}` : `Network boot has ended. Installations can finish ${end}`,
    `Address: ${addresses.map((one) => `${one.address} on ${one.interface}`).join(", ")}`,
    `Version: ${version ?? "unknown"}, from ${source === "shared" ? "shared storage" : "this node's disk"}`,
    ...warnings.map((warning) => `Warning: ${warning}`),
    rows.length === 0
      ? "No PC has been seen yet."
      : renderTable(["MAC", "ADDRESS", "STAGE", "SEEN"], rows).trimEnd(),
    "Installed PCs appear in `cluster-os pending` on a server.",
  ].join("\n");
}
