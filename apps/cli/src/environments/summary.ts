import type { Host } from "../hosts.ts";
import { readEnvironments } from "./read.ts";
import { renderEnvironments } from "./view.ts";

/** The part of `status` about software environments. Empty if there are none. */
export async function describeEnvironments(host: Host | undefined): Promise<string> {
  const { all, report } = (host && (await readEnvironments(host))) ?? {};
  if (all !== undefined) return all.length === 0 ? "" : renderEnvironments(all);
  const names = Object.keys(report?.defaults ?? {});
  return names.length === 0 ? "" : `Environments on this node: ${names.join(", ")}\n`;
}
