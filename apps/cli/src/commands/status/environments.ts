import type { ClusterStatus } from "@cluster-os/api";
import { readEnvironments } from "../../cluster/environments.ts";
import type { Host } from "../../cluster/hosts.ts";
import { renderEnvironments } from "../../output/environments.ts";
import { hasProblem } from "./problems.ts";

/** The part of `status` about software environments. Empty if there are none. */
export async function describeEnvironments(
  host: Host | undefined,
  cluster: ClusterStatus | undefined,
): Promise<string> {
  const { all, report } = (host && (await readEnvironments(host))) ?? {};
  if (all?.length && hasProblem(cluster, "status-unknown", "api-down", "workspace-operator-down"))
    return "Environments: unknown (no current report)\n";
  if (all !== undefined) return all.length === 0 ? "" : renderEnvironments(all);
  const names = Object.keys(report?.defaults ?? {});
  return names.length === 0 ? "" : `Environments on this node: ${names.join(", ")}\n`;
}
