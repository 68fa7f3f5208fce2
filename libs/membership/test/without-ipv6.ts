/** Runs in the network namespace of without-ipv6.test.ts: sends to itself, and prints how each message arrived. */
import { silentLogger } from "@cluster-os/std";
import { openNetwork } from "../src/drivers/index.ts";

const PORT = 7946;
const arrivals: string[] = [];
const both = Promise.withResolvers<void>();

await using network = await openNetwork({
  port: PORT,
  logger: silentLogger,
  callers: { refuses: () => false, isMemberAt: () => true },
  isWanted: () => false,
  onDatagram: (from, _, byStream) => {
    if (arrivals.push(`${byStream ? "stream" : "datagram"} from ${from}`) === 2) both.resolve();
  },
});
// Members with IPv6 announce addresses that this node cannot reach.
for (const to of [`[::1]:${PORT}`, `127.0.0.1:${PORT}`]) {
  network.send(to, new Uint8Array(100));
  network.send(to, new Uint8Array(2_000));
}
await both.promise;
process.stdout.write(arrivals.sort().join("\n"));
