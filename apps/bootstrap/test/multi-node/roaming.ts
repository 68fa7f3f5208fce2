/**
 * Measures how soon peers reach a running member through the mesh after its underlay address changes. With `lease` it gets
 * another IPv4 address, as from a DHCP server that lost its leases. With `interface` it gets another link-local address, as on
 * another NIC. Only bootstrap notifies the peers.
 *
 * As root: `npx nx run @cluster-os/bootstrap:roaming -- lease 3`, where 3 is the number of nodes.
 */
import { execa } from "execa";
import { assignAddress } from "@cluster-os/lab/cable";
import { waitFor } from "@cluster-os/std/drivers";
import type { NodeProcess } from "./node-process.ts";
import { runScenario, printDuration, type Scenario } from "./scenario.ts";

const BOUND_MS = 5_000;
/** Extra time for a busy host. Without bootstrap, WireGuard would recover only after 25 s, with its next keepalive. */
const ALLOWANCE_MS = 5_000;

const MOVES: Readonly<
  Record<string, { readonly arrange?: Scenario["arrange"]; readonly move: (name: string) => Promise<void> }>
> = {
  lease: {
    arrange: async (names) => {
      for (const [at, name] of names.entries()) {
        await inside(name, "sysctl", "-qw", "net.ipv6.conf.eth0.disable_ipv6=1");
        await assignAddress(`10.0.0.${at + 1}/24`, name);
      }
    },
    move: async (name) => {
      await inside(name, "ip", "address", "flush", "dev", "eth0");
      await assignAddress("10.0.0.77/24", name);
    },
  },
  interface: {
    move: async (name) => {
      await inside(name, "ip", "address", "flush", "dev", "eth0");
      await inside(name, "ip", "address", "add", "fe80::77/64", "dev", "eth0", "nodad");
    },
  },
};

const [kind = "lease", count = "3"] = process.argv.slice(2);
const chosen = MOVES[kind];
if (!chosen) throw new Error(`no such move: ${kind}; there are ${Object.keys(MOVES).join(" and ")}`);
await runScenario({ count: Number(count), ...chosen, run: (nodes) => roam(nodes, chosen.move) });

async function roam(nodes: readonly NodeProcess[], move: (name: string) => Promise<void>): Promise<void> {
  const moved = nodes.at(-1);
  const address = (await moved?.api.status())?.address;
  if (!moved || address === undefined) throw new Error("the last node has no mesh address");
  const peers = nodes.slice(0, -1);
  await Promise.all(peers.map((peer) => waitForPing(peer, address)));
  const startedAt = performance.now();
  await move(moved.name);
  const times = await Promise.all(
    peers.map((peer) => waitForPing(peer, address).then(() => performance.now() - startedAt)),
  );
  const last = Math.max(...times);
  printDuration(
    `${kind}: the moved member responds to all ${peers.length} peers through the mesh again, the last`,
    last,
  );
  if (last > BOUND_MS + ALLOWANCE_MS) throw new Error(`the recovery took much longer than ${BOUND_MS} ms`);
}

/** Waits until `peer` can ping `address`. Only the peers send, because a packet from the moved node would reveal its address. */
async function waitForPing(peer: NodeProcess, address: string): Promise<void> {
  const ping = () => inside(peer.name, "ping", "-n", "-c", "1", "-W", "0.5", address).then(() => true);
  await waitFor(ping, { what: `a response from ${address}`, timeoutMs: 60_000, everyMs: 50 });
}

async function inside(name: string, ...command: readonly string[]): Promise<void> {
  await execa("ip", ["netns", "exec", name, ...command]);
}
