import { readEnvironments } from "../../cluster/environments.ts";
import type { Host } from "../../cluster/hosts.ts";
import { renderEnvironments } from "../../output/environments.ts";

/** The part of `status` about software environments. Empty if there are none. */
export async function describeEnvironments(host: Host | undefined): Promise<string> {
  const { all, report } = (host && (await readEnvironments(host))) ?? {};
  if (all !== undefined) return all.length === 0 ? "" : renderEnvironments(all);
  const names = Object.keys(report?.defaults ?? {});
  return names.length === 0 ? "" : `Environments on this node: ${names.join(", ")}\n`;
}
