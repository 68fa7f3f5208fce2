/**
 * The subset of nftables' JSON (libnftables-json(5)) that plans use. It matches the output of `nft --json list`, so that a plan
 * can be compared with the live table.
 */
export type Value =
  | string
  | number
  | readonly Value[]
  | { readonly set: readonly Value[] }
  | { readonly range: readonly [number, number] }
  | { readonly prefix: { readonly addr: string; readonly len: number } };

/** The field of a packet or its connection that a match inspects. */
export type Selector =
  | { readonly meta: { readonly key: "iifname" | "oifname" | "l4proto" } }
  | { readonly payload: { readonly protocol: string; readonly field: string } }
  | { readonly ct: { readonly key: string; readonly dir?: "original" } };

export interface Match {
  readonly op: "==" | "!=" | "in";
  readonly left: Selector;
  readonly right: Value;
}

export type Statement =
  | { readonly match: Match }
  | { readonly counter: { readonly packets: number; readonly bytes: number } }
  | { readonly accept: null }
  | { readonly drop: null }
  /** Rewrites the destination address. Valid only in a chain of type `nat`. */
  | { readonly dnat: { readonly addr: string } };

/** Rules are evaluated in order, and the first match decides. */
export interface Rule {
  /** The rule's purpose. It is stored in the kernel with the rule, and shown to administrators. */
  readonly comment: string;
  readonly expr: readonly Statement[];
}

/** The rules at one netfilter hook. A packet that matches none of them is accepted. */
export interface Chain {
  readonly name: string;
  readonly type: "filter" | "nat";
  readonly hook: "input" | "forward" | "output";
  readonly rules: readonly Rule[];
  /** Set only on an observed chain whose policy or priority another process has changed: "policy drop". */
  readonly foreignSettings?: string;
}

/** The contents of one Cluster-OS table. */
export interface Ruleset {
  readonly chains: readonly Chain[];
  /** Set only on an observed table that has flags. With `dormant`, none of its rules apply. */
  readonly hasFlags?: true;
}

/** Identifies an nftables table. Each table has one owner, which changes nothing else in the host's packet filter. */
export interface Table {
  readonly family: "inet" | "ip";
  readonly name: string;
}

/** The firewall's table. The `inet` family covers IPv4 and IPv6. */
export const TABLE = { family: "inet", name: "cluster_os" } as const satisfies Table;

/**
 * Chain priorities. Filter chains have the standard `filter` priority, as iptables does, and a drop in any table is final. NAT
 * chains have the `dstnat` priority of nft(8).
 */
export const PRIORITY = { filter: 0, nat: -100 } as const satisfies Record<Chain["type"], number>;
