/**
 * Runs in a network namespace of lan.test.ts. Multicasts repeatedly, and prints the addresses that it
 * receives from.
 */
import { silentLogger } from "@cluster-os/std";
import { parseAddress } from "../src/drivers/endpoint.ts";
import { openNetwork } from "../src/drivers/index.ts";

const PORT = 7946;
const EVERY_MS = 100;

const network = await openNetwork({
  port: PORT,
  logger: silentLogger,
  callers: { refuses: () => true, isMemberAt: () => false },
  isWanted: (name) => name === "eth0",
  onDatagram: (from) => {
    const host = parseAddress(from)?.host.replace(/%.*/, "");
    // Multicasts also loop back to the sender.
    const isOwn = network
      .interfaces()
      .some(({ addresses }) => addresses.some(({ address }) => address === host));
    if (!isOwn) process.stdout.write(`${host}\n`);
  },
});
setInterval(() => network.multicast(new Uint8Array([1])), EVERY_MS);
