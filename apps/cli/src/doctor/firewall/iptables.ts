/**
 * Translates iptables-save output into the JSON form of nftables. nft does not show legacy tables at all, and hides the
 * arguments of iptables extensions such as conntrack, which ufw and Docker use.
 */

export interface Entry {
  readonly chain?: TableRef & {
    readonly name: string;
    readonly hook?: string;
    readonly type?: string;
    readonly policy?: string;
  };
  readonly rule?: TableRef & { readonly chain: string; readonly expr?: readonly object[] };
  readonly set?: TableRef;
}

interface TableRef {
  readonly family: string;
  readonly table: string;
}

/** A condition that cannot be evaluated. */
const UNKNOWN = { xt: null };
const NEVER = match({ meta: { key: "nfproto" } }, "none");

export function translateIptables(text: string, family: "ip" | "ip6"): readonly Entry[] {
  const tableRef = { family, table: "filter" };
  const chains = [...text.matchAll(/^:(\S+) (\S+)/gm)].map(([, name = "", policy = ""]) =>
    policy === "-"
      ? { ...tableRef, name }
      : { ...tableRef, name, type: "filter", hook: name.toLowerCase(), policy: policy.toLowerCase() },
  );
  const names = chains.map(({ name }) => name);
  const rules = [...text.matchAll(/^-A (\S+)(.*)$/gm)].map(([, chain = "", rest = ""]) => {
    const options = rest
      .replace(/"(?:[^"\\]|\\.)*"/g, "text")
      .matchAll(/ (! )?(--?[\w-]+)((?: [^\s!-]\S*)*)/g);
    const expr: object[] = [];
    for (const [, not, option = "", value = ""] of options) {
      if (option === "-j" || option === "-g") {
        expr.push(...verdictOf(option, value.trim(), names));
        break;
      }
      expr.push(...conditionOf(option, value.trim(), not === undefined ? "==" : "!=", family));
    }
    return { ...tableRef, chain, expr };
  });
  return [...chains.map((chain) => ({ chain })), ...rules.map((rule) => ({ rule }))];
}

function verdictOf(option: string, target: string, chains: readonly string[]): readonly object[] {
  if (chains.includes(target)) return [{ [option === "-g" ? "goto" : "jump"]: { target } }];
  if (target === "NFQUEUE") return [{ queue: null }];
  return ["ACCEPT", "DROP", "REJECT", "RETURN"].includes(target) ? [{ [target.toLowerCase()]: null }] : [];
}

function conditionOf(option: string, value: string, op: string, family: string): readonly object[] {
  const field = (protocol: string, name: string) => ({ payload: { protocol, field: name } });
  switch (option) {
    case "-m":
    case "--comment":
      return [];
    case "-i":
    case "-o":
      return [
        match({ meta: { key: option === "-i" ? "iifname" : "oifname" } }, value.replace(/\+$/, "*"), op),
      ];
    case "-s":
    case "-d": {
      const [addr, len] = value.split("/");
      return [
        match(field(family, option === "-s" ? "saddr" : "daddr"), { prefix: { addr, len: Number(len) } }, op),
      ];
    }
    case "-p":
      return [match({ meta: { key: "l4proto" } }, value, op)];
    case "--dport":
    case "--dports":
      return [match(field("th", "dport"), portsOf(value), op)];
    case "--sport":
    case "--sports":
      return [match(field("th", "sport"), portsOf(value), op)];
    case "--state":
    case "--ctstate":
      return [match({ ct: { key: "state" } }, value.toLowerCase().split(","), op)];
    // ufw lets local and multicast destinations through before its other rules; doctor evaluates no other kind.
    case "--dst-type":
      return value === "LOCAL" && op === "==" ? [] : [UNKNOWN];
    // Cluster traffic has no IPv6 routing header.
    case "--rt-type":
      return op === "==" ? [NEVER] : [];
    default:
      return [UNKNOWN];
  }
}

function portsOf(list: string): readonly object[] {
  return list.split(",").map((range) => {
    const [first, last = first] = range.split(":");
    return { range: [Number(first), Number(last)] };
  });
}

function match(left: object, right: unknown, op: string = "=="): object {
  return { match: { op, left, right } };
}
