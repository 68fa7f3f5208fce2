import type { Finding } from "./catalogue.ts";
import { checkIngresses, checkNetworkPolicies } from "./checks/addons.ts";
import { checkBackups } from "./checks/backups.ts";
import { checkCertificates, checkKubernetes } from "./checks/kubernetes.ts";
import { checkForeignFirewall } from "./checks/firewall.ts";
import { checkClock } from "./checks/clock.ts";
import { checkConnections } from "./checks/connections.ts";
import { checkEnvironments } from "./checks/environments.ts";
import { checkJupyter } from "./checks/jupyter.ts";
import { checkKernel, checkResources } from "./checks/host.ts";
import { checkDiscovery, checkLinks, checkMembers, checkMesh, checkPaths } from "./checks/network.ts";
import { checkJoins, checkMounts, checkProblems } from "./checks/problems.ts";
import { checkSlurmHealth } from "./checks/slurm-health.ts";
import { checkStorage } from "./checks/storage.ts";
import { checkUnits } from "./checks/units.ts";
import { checkAccounts } from "./checks/users.ts";
import type { HostFacts } from "./facts.ts";

/** Ordered from the lowest layer up, because an earlier finding often causes the later ones. */
const CHECKS: readonly ((facts: HostFacts, others: readonly HostFacts[]) => readonly Finding[])[] = [
  checkKernel,
  checkResources,
  checkLinks,
  checkUnits,
  checkClock,
  checkProblems,
  checkForeignFirewall,
  checkConnections,
  checkDiscovery,
  checkMesh,
  checkPaths,
  checkMembers,
  checkJoins,
  checkCertificates,
  checkKubernetes,
  checkStorage,
  checkBackups,
  checkIngresses,
  checkNetworkPolicies,
  checkSlurmHealth,
  checkAccounts,
  checkEnvironments,
  checkJupyter,
  checkMounts,
];

/**
 * Returns the findings of one node: errors before warnings, causes before effects. `others` are the facts of the other
 * nodes, which only a lab host can gather.
 */
export function diagnose(facts: HostFacts, others: readonly HostFacts[] = []): readonly Finding[] {
  const findings = CHECKS.flatMap((check) => check(facts, others));
  return [
    ...findings.filter(({ severity }) => severity === "error"),
    ...findings.filter(({ severity }) => severity === "warning"),
  ];
}
