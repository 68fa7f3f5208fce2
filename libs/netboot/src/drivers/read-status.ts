import type { NetbootStatus } from "@cluster-os/api";
import type { NetbootHost } from "./host.ts";
import { FINISH_SECONDS, Offer, offerPath, reportPath, ServerReport } from "../offer.ts";
import { readJson } from "./read-json.ts";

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
