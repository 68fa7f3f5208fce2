import type { NetbootStatus } from "@cluster-os/api";
import { renderTable } from "../../output/table.ts";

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
