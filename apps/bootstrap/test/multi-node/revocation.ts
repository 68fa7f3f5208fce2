/**
 * Measures revocation among twenty bootstrap processes, each in a network namespace: the time until the revoked node is gone from
 * every other node's member list and WireGuard device. Fails if that takes more than five seconds.
 *
 * As root: `npx nx run @cluster-os/bootstrap:revocation-at-twenty`. Optional arguments are the number of nodes and the limit in
 * seconds.
 */
import { waitFor } from "@cluster-os/std/drivers";
import type { NodeProcess } from "./node-process.ts";
import { runScenario, printDuration } from "./scenario.ts";

const [count = "20", boundS = "5"] = process.argv.slice(2);
const BOUND_MS = Number(boundS) * 1_000;

async function revokeLast(nodes: readonly NodeProcess[]): Promise<void> {
  const [server] = nodes;
  const revoked = nodes.at(-1)?.observation;
  const others = nodes.slice(0, -1);
  if (!server || !revoked?.key) throw new Error("at least two nodes are needed");
  const { name, key } = revoked;
  const goneAt = new Map<string, { gossip?: number; device?: number }>();
  const startedAt = performance.now();
  const decided = server.api.revoke(name).then(() => performance.now() - startedAt);
  await waitFor(
    () => {
      for (const { observation } of others) {
        if (!observation) continue;
        const gone = goneAt.get(observation.name) ?? {};
        if (!observation.members.includes(name)) gone.gossip ??= performance.now() - startedAt;
        if (!observation.peers?.includes(key)) gone.device ??= performance.now() - startedAt;
        goneAt.set(observation.name, gone);
      }
      const all = [...goneAt.values()].filter(
        ({ gossip, device }) => gossip !== undefined && device !== undefined,
      );
      return all.length === others.length;
    },
    { what: `${name} to be gone everywhere`, timeoutMs: 60_000, everyMs: 20 },
  );
  printDuration("the revocation request returned", await decided);
  const times = (pick: "gossip" | "device") =>
    [...goneAt.values()].map((gone) => gone[pick] ?? Infinity).sort((left, right) => left - right);
  const [gossip, device] = [times("gossip"), times("device")];
  printDuration(`gone from ${others.length} members' lists, the last`, gossip.at(-1) ?? Infinity);
  printDuration(
    `gone from ${others.length} WireGuard devices, the median`,
    device[Math.floor(device.length / 2)] ?? Infinity,
  );
  printDuration(`gone from ${others.length} WireGuard devices, the last`, device.at(-1) ?? Infinity);
  if (Math.max(...gossip, ...device) > BOUND_MS)
    throw new Error(`the revocation took longer than ${BOUND_MS} ms`);
}

await runScenario({ count: Number(count), run: revokeLast });
