/**
 * Plans a node's packet filtering: what it accepts from the LAN, and where its own connections to a failover service go. A
 * desired state becomes the rules of one nftables table. The live table is compared with them and replaced as a whole. Only the
 * drivers access the host.
 */
export { countOf, describeRule } from "./describe.ts";
export { differences, isSameOutline, isSameRuleset, type Difference } from "./difference.ts";
export { judge, type Judgement, type Verdict } from "./judge.ts";
export { parseTable, renderRemoval, renderReplacement } from "./nft-json.ts";
export { planFirewall, type FirewallWish } from "./plan-firewall.ts";
export type { Packet } from "./packet.ts";
export { planPause, type PauseWish } from "./plan-pause.ts";
export { planRedirect, type RedirectWish } from "./plan-redirect.ts";
export { mergePorts, parsePortRange, type PortRange } from "./ports.ts";
export { TABLE, type Chain, type Rule, type Ruleset, type Statement, type Table } from "./ruleset.ts";
export { sshPorts, SSH_PORT, type SshFacts } from "./ssh-ports.ts";
