/** Finds the foreign firewall chains that drop a packet. */
import { evaluateRuleset, type Packet } from "@cluster-os/firewall";
import type { HostFacts } from "../facts.ts";
import { translateIptables, type Entry } from "./iptables.ts";

/** A base chain that neither Cluster-OS nor Kubernetes manages. */
export interface ForeignChain {
  /** With its family: "inet filter". */
  readonly table: string;
  readonly name: string;
  readonly hook: string;
  /** The program that edits the chain: nft, or one of the iptables programs. */
  readonly program: string;
  /** The tool that generated the rules, if its chains show it. */
  readonly manager: "ufw" | "firewalld" | "Docker" | undefined;
  /** The chain and everything it can refer to, as nftables JSON. */
  readonly ruleset: string;
}

export interface Blocker {
  readonly chain: ForeignChain;
  /** False if the chain has rules that cannot be evaluated. */
  readonly isCertain: boolean;
}

const OWN_TABLE = /^(cluster[_-]os|kube-|cni_)/;
const OWN_CHAIN = /^(KUBE|CNI)-/;

export function readChains({
  packetFilter,
  iptables = [],
}: Pick<HostFacts, "packetFilter" | "iptables">): readonly ForeignChain[] {
  const { nftables = [] } = JSON.parse(packetFilter ?? "{}") as { nftables?: readonly Entry[] };
  const translated = iptables.flatMap(({ program, rules }) =>
    chainsOf(translateIptables(rules, program.startsWith("ip6") ? "ip6" : "ip"), program),
  );
  const isTranslated = ({ table, name }: ForeignChain): boolean =>
    translated.some(
      (other) => !other.program.endsWith("legacy") && other.table === table && other.name === name,
    );
  return [...chainsOf(nftables, "nft").filter((chain) => !isTranslated(chain)), ...translated];
}

/** The chains that drop or may drop any of the packets, the certain ones first. */
export function findBlockers(
  chains: readonly ForeignChain[],
  packets: readonly Packet[],
): readonly Blocker[] {
  return chains
    .flatMap((chain) => {
      const verdicts = packets
        .filter(({ hook }) => hook === chain.hook)
        .map((packet) => evaluateRuleset(chain.ruleset, packet).judgement);
      return verdicts.every((verdict) => verdict === "accept")
        ? []
        : [{ chain, isCertain: verdicts.includes("drop") }];
    })
    .sort((left, right) => Number(right.isCertain) - Number(left.isCertain));
}

function chainsOf(entries: readonly Entry[], program: string): readonly ForeignChain[] {
  return entries.flatMap(({ chain: base }) => {
    if (base?.hook === undefined || base.type !== "filter" || OWN_TABLE.test(base.table)) return [];
    const related = entries.filter(({ chain, rule, set }) => {
      const object = chain ?? rule ?? set;
      if (object?.family !== base.family || object.table !== base.table) return false;
      return chain ? chain === base || chain.hook === undefined : !OWN_CHAIN.test(rule?.chain ?? "");
    });
    const names = related.flatMap(({ chain }) => chain?.name ?? []);
    return {
      table: `${base.family} ${base.table}`,
      name: base.name,
      hook: base.hook,
      program,
      manager: managerOf(base.table, base.hook, names),
      ruleset: JSON.stringify({ nftables: related }),
    };
  });
}

function managerOf(table: string, hook: string, chains: readonly string[]): ForeignChain["manager"] {
  if (table === "firewalld") return "firewalld";
  if (chains.some((name) => /^ufw6?-user-/.test(name))) return "ufw";
  return hook === "forward" && chains.includes("DOCKER-USER") ? "Docker" : undefined;
}
