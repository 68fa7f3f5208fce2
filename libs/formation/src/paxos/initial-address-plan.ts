import { chooseAddressPlan, describeAddressPlan, isRoutable, type AddressPlan } from "@cluster-os/mesh";
import { compareText } from "@cluster-os/std";

/** What one initial member contributes to the choice of the address plan. */
export interface InitialMemberNetworks {
  readonly lanSubnets: readonly string[];
  readonly routedSubnets?: readonly string[] | undefined;
  readonly addressPlan?: AddressPlan | undefined;
}
type InitialMembers = readonly InitialMemberNetworks[];

/** Whether a DHCP lease could still change the plan: no initial member has an IPv4 network or a configured plan. */
export function needsLease(initialMembers: InitialMembers): boolean {
  return !initialMembers.some(
    ({ lanSubnets, addressPlan }) => addressPlan !== undefined || lanSubnets.some(isRoutable),
  );
}

/** The distinct plans in the initial members' config files, the most common first. Ties are broken alphabetically. */
export function configuredPlans(initialMembers: InitialMembers): readonly AddressPlan[] {
  const plans = initialMembers.flatMap(({ addressPlan }) => addressPlan ?? []);
  return [...Map.groupBy(plans, describeAddressPlan)]
    .sort(([left, lefts], [right, rights]) => rights.length - lefts.length || compareText(left, right))
    .flatMap(([, same]) => same.slice(0, 1));
}

/** The plan of a new cluster. Throws a NoAddressPlanError if none is configured and no built-in plan fits. */
export function initialAddressPlan(initialMembers: InitialMembers): AddressPlan {
  return (
    configuredPlans(initialMembers)[0] ??
    chooseAddressPlan(
      [...new Set(initialMembers.flatMap(({ lanSubnets }) => lanSubnets))],
      initialMembers.flatMap(({ routedSubnets = [] }) => routedSubnets),
    )
  );
}
