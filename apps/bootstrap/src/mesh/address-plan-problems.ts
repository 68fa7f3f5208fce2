import type { Problem } from "@cluster-os/api";
import { describeAddressPlan, planOverlaps, type AddressPlan, type HostNetwork } from "@cluster-os/mesh";

/** A message names at most this many overlaps. */
const MAX_NAMED = 5;

export interface AddressPlanFacts {
  /** The cluster's plan; undefined until this node is a member. */
  readonly plan: AddressPlan | undefined;
  /** The plan in this node's config file. */
  readonly configured: AddressPlan | undefined;
  readonly networks: readonly HostNetwork[];
}

/** Reports conflicts between the cluster's address plan and this node's networks or config file. */
export function addressPlanProblems({ plan, configured, networks }: AddressPlanFacts): readonly Problem[] {
  return plan ? [...overlapProblem(plan, networks), ...mismatchProblem(plan, configured)] : [];
}

function overlapProblem(plan: AddressPlan, networks: readonly HostNetwork[]): readonly Problem[] {
  const overlaps = planOverlaps(plan, networks).map(
    ({ name, network }) => `the cluster's ${name} network ${plan[name]} overlaps ${describeNetwork(network)}`,
  );
  if (overlaps.length === 0) return [];
  const more = overlaps.length > MAX_NAMED ? [`and ${overlaps.length - MAX_NAMED} more`] : [];
  const message =
    `${[...overlaps.slice(0, MAX_NAMED), ...more].join("; ")}. ` +
    "For each address in the overlap, this node can reach either the outside host or the cluster's node, pod or " +
    "service, but not both. Renumber that network or name server, or remove or narrow the route. A cluster's address " +
    "plan cannot be changed: to use other networks, set addressPlan in the config file and create a new cluster.";
  return [{ kind: "address-plan-overlap", message }];
}

function describeNetwork({ kind, cidr, device }: HostNetwork): string {
  if (kind === "name-server") return `the name server ${cidr.replace("/32", "")}`;
  return `${kind === "route" ? "the route to" : "the local network"} ${cidr} on ${device}`;
}

function mismatchProblem(plan: AddressPlan, configured: AddressPlan | undefined): readonly Problem[] {
  if (!configured || describeAddressPlan(configured) === describeAddressPlan(plan)) return [];
  const message =
    `addressPlan in the config file (${describeAddressPlan(configured)}) is ignored, because the cluster was created ` +
    `with another plan (${describeAddressPlan(plan)}) and cannot change it. Remove addressPlan from the config file or ` +
    "set it to the cluster's plan, then restart cluster-os-bootstrap.";
  return [{ kind: "address-plan-mismatch", message }];
}
