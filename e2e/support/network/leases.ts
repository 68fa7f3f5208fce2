import type { Machine } from "@cluster-os/lab";
import { timed } from "../scenario.ts";

/** Waits until every machine has an IPv4 lease, and returns the addresses. */
export async function waitForLeases(machines: readonly Machine[]): Promise<readonly string[]> {
  let addresses: readonly string[] = [];
  await timed("a lease on every node", async () => {
    const found = await Promise.all(machines.map((machine) => machine.lanAddress()));
    addresses = found.filter((address) => address !== undefined);
    return addresses.length === machines.length;
  });
  return addresses;
}
