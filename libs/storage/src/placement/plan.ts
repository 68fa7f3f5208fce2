import { isDeepStrictEqual } from "node:util";
import type { Rng } from "@cluster-os/std";
import { addClients, withdrawDeleted, withdrawRevoked } from "./clients.ts";
import { planDisks } from "./disks.ts";
import { eventsBetween } from "./events.ts";
import { isCreationAbandoned, planCreation } from "./create.ts";
import { planMonitors } from "./monitors.ts";
import { observe, type Observations } from "./observations.ts";
import { planOsds } from "./osds.ts";
import { listNames, type Decision, type Placement, type PlacementInput } from "./placement.ts";
import { nodesAhead, recoverNewerState } from "./recover.ts";
import type { PlacementState } from "./state.ts";
import { followTakeover, holdsLostOsd } from "./takeover.ts";

/** Decides which nodes mount, store and monitor. The caller stores the new state before it acts on it. */
export function planPlacement(input: PlacementInput, rng: Rng): Placement {
  const nodes = input.nodes.map((node) =>
    holdsLostOsd(node, input.state) ? { ...node, isSelected: false } : node,
  );
  const seen = observe({ ...input, nodes });
  return { ...decide(seen, rng), timers: seen.timers };
}

function decide(seen: Observations, rng: Rng): Decision {
  const { state, spec } = seen;
  if (!state) return spec.disabled ? { state } : withClients(planCreation(seen, rng), seen, rng);
  const recovered = followTakeover(state, seen) ?? recoverNewerState(state, seen);
  if (recovered) return recovered;
  const ahead = nodesAhead(state, seen.nodes);
  if (ahead.length > 0 && (!seen.report || ahead.includes(seen.report.leader))) {
    const monitors = ahead.filter(({ isUp, storage }) => isUp && storage?.fsid === state.fsid);
    const message = `${listNames(ahead)} know a newer membership than the API; waiting for a monitor to return it`;
    return { state, recoverFrom: monitors.map(({ name }) => name), wait: { reason: "Recovering", message } };
  }
  if (!spec.disabled && isCreationAbandoned(state, seen))
    return withClients(planCreation(seen, rng), seen, rng);
  const next = evolve(state, seen, rng);
  if (ahead.length === 0 && isDeepStrictEqual(next, state)) return { state };
  // Here a node that is ahead has a revision that never reached Ceph's leader, so nothing was done for it.
  const revision =
    Math.max(state.revision, ...ahead.map(({ storage }) => storage?.desired?.revision ?? 0)) + 1;
  return { state: { ...next, revision }, events: eventsBetween(state, next) };
}

/** A new or adopted state gets its client keys at once, so that every node can mount as soon as Ceph is up. */
function withClients(decision: Decision, seen: Observations, rng: Rng): Decision {
  const { state } = decision;
  if (!state || state === seen.state) return decision;
  const members = [...addClients(state.members, seen, rng)];
  return { ...decision, state: { ...state, members } };
}

/** Without a recent report from Ceph, the only change is that revoked nodes lose their keys. */
function evolve(state: PlacementState, seen: Observations, rng: Rng): PlacementState {
  const cluster = seen.report?.cluster;
  const remaining = withdrawRevoked(state.members, seen);
  if (!cluster) return { ...state, members: [...remaining] };
  const clients = withdrawDeleted(addClients(remaining, seen, rng), seen);
  if (!cluster.created && state.founder !== undefined) return { ...state, members: [...clients] };
  const { founder: _, ...created } = state;
  const members = planOsds(planDisks(clients, seen.nodes, cluster.osds), {
    seen,
    cluster,
    fsid: state.fsid,
    monitors: state.monitors,
    rng,
  });
  return { ...created, members: [...members], ...planMonitors(state, members, cluster, seen) };
}
