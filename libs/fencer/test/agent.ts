/**
 * A fake node-agent. It renews the lease in epoch 1 for LEASE milliseconds, ten times per lease period.
 *
 *     node agent.ts SOCKET LEASE
 */
import { bootTimeMs, FencerClient } from "../src/index.ts";

const [socket = "", lease = ""] = process.argv.slice(2);
const leaseMs = Number(lease);
const fencer = new FencerClient(socket);
setInterval(() => {
  const now = bootTimeMs();
  void fencer.extend(1, now + leaseMs).catch(() => {});
}, leaseMs / 10);
