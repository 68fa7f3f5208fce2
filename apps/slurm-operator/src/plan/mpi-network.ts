import type { MpiNetworkStatus } from "@cluster-os/api";
import { compareText } from "@cluster-os/std";
import { hasSlurm, type NodeInfo } from "./node-info.ts";

/**
 * The status for `mpiNetwork: Direct`. All ranks of a job must use one network, so MPI stays on the mesh unless every node has an
 * address in the same subnet. An unresponsive node's address is not admitted, because DHCP may have reassigned it.
 */
export function planMpiNetwork(members: readonly NodeInfo[]): MpiNetworkStatus {
  const nodes = members
    .filter((node) => hasSlurm(node) && !node.isGone && node.isUnresponsive !== true)
    .toSorted((left, right) => compareText(left.name, right.name))
    .map(({ name, slurm }) => ({ name, lans: slurm?.lanAddresses ?? [] }));
  const all = nodes.flatMap(({ lans }) => lans);
  const addresses = [...new Set(all.map(({ address }) => address))].sort();
  const [best] = [...new Set(all.map(({ subnet }) => subnet))]
    .map((subnet) => ({
      subnet,
      lacking: nodes.filter(({ lans }) => !lans.some((lan) => lan.subnet === subnet)),
    }))
    .sort((left, right) => left.lacking.length - right.lacking.length);
  if (best?.lacking.length === 0) return { subnet: best.subnet, addresses };
  const cause = best
    ? `no address in ${best.subnet} is reported by ${best.lacking
        .slice(0, 5)
        .map(({ name }) => name)
        .join(", ")}`
    : "no node reports an IPv4 address";
  return { message: `${cause}; connect all nodes to one IPv4 subnet, and upgrade older nodes`, addresses };
}
