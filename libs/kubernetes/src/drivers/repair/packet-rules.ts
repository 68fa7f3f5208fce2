import type { BasePlacement, OpenPorts } from "../../distribution.ts";
import { KubernetesError } from "../../errors.ts";
import { firewallRules } from "../../plan/firewall.ts";
import { NODE_PORT_HOOKS, NODE_PORTS_CHAIN, parseRules, planNodePorts } from "../../plan/node-ports.ts";
import { attempt, type Context } from "../context.ts";
import { execute, lastError } from "../host/programs.ts";

/** kube-proxy checks for this chain every 30 s, and writes all its rules when it is gone. Otherwise it does so hourly. */
const CANARY = "KUBE-PROXY-CANARY";
const CANARY_TABLES = ["mangle", "nat", "filter"];
/** kube-proxy fills this chain in the last step of writing its rules. */
const PROXY_CHAIN = "KUBE-POSTROUTING";

export interface PodRulesRepair {
  /** Whether a rule was missing. */
  readonly isRepaired: boolean;
  /** Whether kube-proxy's rules were removed with it. */
  readonly isProxyFlushed: boolean;
}

/** Adds the pods' forwarding and masquerading rules where they are missing. */
export async function repairPodRules(
  context: Context,
  placement: BasePlacement,
  signal: AbortSignal,
): Promise<PodRulesRepair> {
  const listings = new Map<string, string>();
  let isRepaired = false;
  let isProxyFlushed = false;
  for (const { table, chain, match } of firewallRules(placement, context.meshInterface)) {
    const listing = listings.get(chain) ?? (await list(context, table, chain, signal));
    listings.set(chain, listing);
    if (parseRules(listing).some((rule) => rule.join(" ") === match.join(" "))) continue;
    // Another version of iptables may print the same rule differently.
    if (await attempt(context, "iptables", ["-w", "-t", table, "-C", chain, ...match], signal)) continue;
    await execute(context, "iptables", ["-w", "-t", table, "-A", chain, ...match], signal);
    isRepaired = true;
    isProxyFlushed ||= !listing.includes(`-j KUBE-${chain}`);
  }
  // `iptables -F` removes kube-proxy's rules but leaves its canary.
  if (isProxyFlushed) await removeCanary(context, signal);
  return { isRepaired, isProxyFlushed };
}

/**
 * Returns whether kube-proxy has written its rules after a flush. It makes one attempt, which fails if the network policy
 * controller rewrites the filter table meanwhile, and then puts its canary back. Removing that starts another attempt.
 */
export async function restoreProxyRules(context: Context, signal: AbortSignal): Promise<boolean> {
  if (parseRules(await list(context, "nat", PROXY_CHAIN, signal)).length > 0) return true;
  if ((await list(context, "mangle", CANARY, signal)).includes(CANARY)) await removeCanary(context, signal);
  return false;
}

async function removeCanary(context: Context, signal: AbortSignal): Promise<void> {
  for (const table of CANARY_TABLES)
    await attempt(context, "iptables", ["-w", "-t", table, "-X", CANARY], signal);
}

/** Makes exactly these ports reach node ports on all local addresses. Returns whether a rule changed. */
export async function setNodePorts(
  context: Context,
  openPorts: readonly OpenPorts[],
  signal: AbortSignal,
): Promise<boolean> {
  const nat = (...args: readonly string[]): readonly string[] => ["-w", "-t", "nat", ...args];
  let isChanged = false;
  for (const chain of NODE_PORT_HOOKS) {
    const { add, remove } = planNodePorts(await list(context, "nat", chain, signal), openPorts);
    // kube-proxy may not have created its chain yet. It adopts an existing one.
    if (add.length > 0) await attempt(context, "iptables", nat("-N", NODE_PORTS_CHAIN), signal);
    for (const rule of add) await execute(context, "iptables", nat("-A", chain, ...rule), signal);
    for (const rule of remove) await execute(context, "iptables", nat("-D", chain, ...rule), signal);
    isChanged ||= add.length + remove.length > 0;
  }
  return isChanged;
}

/** Some versions of iptables fail to list a chain of a table that does not exist; it has no rules then. */
async function list({ host }: Context, table: string, chain: string, signal: AbortSignal): Promise<string> {
  const command = { file: "iptables", args: ["-w", "-t", table, "-S", chain], timeoutMs: 30_000 };
  const { exitCode, stdout, stderr } = await host.run(command, signal);
  if (exitCode === 0 || exitCode === 1) return stdout;
  throw new KubernetesError(`iptables could not list ${chain} in table ${table}: ${lastError(stderr)}`);
}
