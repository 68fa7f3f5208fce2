/**
 * Plans a node's packet filtering: what it accepts from the LAN, and where its own connections to a failover service go. A
 * desired state becomes the rules of one nftables table. The live table is compared with them and replaced as a whole. Only the
 * drivers access the host.
 */
export { countOf, describeRule } from "./describe.ts";
export { differences, isSameOutline, isSameRuleset, type Difference } from "./difference.ts";
export { evaluateRuleset, type FilterDecision, type Verdict } from "./evaluate.ts";
export { LAN_ADDRESS_MAP, LAN_TABLE, renderLanTranslation, type LanTranslation } from "./lan-translation.ts";
export { parseTable, renderRemoval, renderReplacement } from "./nft-json.ts";
export { planFirewall, type DesiredFirewall } from "./plan-firewall.ts";
export type { Packet } from "./packet.ts";
export { planPause, type DesiredPause } from "./plan-pause.ts";
export { planRedirect, type DesiredRedirect } from "./plan-redirect.ts";
export { mergePorts, parsePortRange, type PortRange } from "./ports.ts";
export { TABLE, type Chain, type Rule, type Ruleset, type Statement, type Table } from "./ruleset.ts";
export { sshPorts, SSH_PORT, type SshFacts } from "./ssh-ports.ts";
export * from "./deprecated.ts";
