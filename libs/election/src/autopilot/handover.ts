import type { NodeId } from "@cluster-os/identity";
import { isFit, isUnfit } from "../fitness.ts";
import type { AutopilotObserved } from "./observed.ts";

/**
 * Finds an unfit server and a fit candidate that can replace it without giving one zone a majority of the
 * voters.
 */
export function findHandover(
  { nodes }: AutopilotObserved,
  serving: readonly NodeId[],
  ready: readonly NodeId[],
): { readonly from: NodeId; readonly to: NodeId } | undefined {
  if (!nodes.some(({ replacesUnfitServers }) => replacesUnfitServers)) return undefined;
  const servers = nodes.filter(({ nodeId }) => serving.includes(nodeId));
  // A handover is optional, so a candidate that failed to join once is not tried again.
  const fit = ready
    .flatMap((candidate) => nodes.filter(({ nodeId }) => nodeId === candidate))
    .filter(({ limits, setbacks }) => isFit(limits) && setbacks === 0);
  for (const from of servers.filter(({ limits }) => isUnfit(limits))) {
    const to = fit.find(({ zone }) => {
      if (zone === undefined || zone === from.zone || servers.length < 3) return true;
      return (servers.filter((server) => server.zone === zone).length + 1) * 2 <= servers.length;
    });
    if (to) return { from: from.nodeId, to: to.nodeId };
  }
  return undefined;
}
