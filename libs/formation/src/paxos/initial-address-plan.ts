import { chooseAddressPlan, describeAddressPlan, isRoutable, type AddressPlan } from "@cluster-os/mesh";
import { compareText } from "@cluster-os/std";

/** What one founder contributes to the choice of the address plan. */
export interface FounderNetworks {
  readonly lanSubnets: readonly string[];
  readonly routedSubnets?: readonly string[] | undefined;
  readonly addressPlan?: AddressPlan | undefined;
}
type Founders = readonly FounderNetworks[];

/** Whether a DHCP lease could still change the plan: no founder has an IPv4 network or a configured plan. */
export function needsLease(founders: Founders): boolean {
  return !founders.some(
    ({ lanSubnets, addressPlan }) => addressPlan !== undefined || lanSubnets.some(isRoutable),
  );
}

/** The distinct plans in the founders' config files, the most common first. Ties are broken alphabetically. */
export function configuredPlans(founders: Founders): readonly AddressPlan[] {
  const plans = founders.flatMap(({ addressPlan }) => addressPlan ?? []);
  return [...Map.groupBy(plans, describeAddressPlan)]
    .sort(([left, lefts], [right, rights]) => rights.length - lefts.length || compareText(left, right))
    .flatMap(([, same]) => same.slice(0, 1));
}

/** The plan of a new cluster. Throws a NoAddressPlanError if none is configured and no built-in plan fits. */
export function initialAddressPlan(founders: Founders): AddressPlan {
  return (
    configuredPlans(founders)[0] ??
    chooseAddressPlan(
      [...new Set(founders.flatMap(({ lanSubnets }) => lanSubnets))],
      founders.flatMap(({ routedSubnets = [] }) => routedSubnets),
    )
  );
}
