import { addressBits } from "./address-bits.ts";
import type { Value } from "./ruleset.ts";

interface Network {
  /** The network prefix bits, as a number. */
  readonly start: bigint;
  readonly length: number;
  readonly family: number;
}

/**
 * Merges sibling networks in a set into their parent, as nft does: it prints 10.86.0.0/16 and 10.87.0.0/16 as 10.86.0.0/15.
 * Elements that are not networks are unchanged.
 */
export function mergeSiblingNetworks(members: readonly Value[]): readonly unknown[] {
  const joined = new Map<string, Network>();
  const rest: Value[] = [];
  for (const member of members) {
    const network = networkOf(member);
    if (network) add(joined, network);
    else rest.push(member);
  }
  return [...rest, ...joined.keys()];
}

function add(known: Map<string, Network>, network: Network): void {
  const { start, length, family } = network;
  const sibling = keyOf({ ...network, start: start ^ 1n });
  if (length === 0 || !known.delete(sibling)) return void known.set(keyOf(network), network);
  add(known, { start: start >> 1n, length: length - 1, family });
}

function networkOf(member: Value): Network | undefined {
  if (typeof member !== "object" || !("prefix" in member)) return undefined;
  const { addr, len: length } = member.prefix;
  const address = addressBits(addr);
  return (
    address && { start: address.bits >> BigInt(address.length - length), length, family: address.length }
  );
}

function keyOf({ start, length, family }: Network): string {
  return `${start}/${length} of ${family}`;
}
