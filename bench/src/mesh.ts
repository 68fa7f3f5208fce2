/**
 * Measures the mesh's overhead with one TCP connection and with pings between two network namespaces on this host. It alternates
 * between a plain veth pair, kernel WireGuard and wireguard-go, each configured both by the mesh's drivers and with wg(8).
 *
 *     make bench-mesh     or: node --conditions=@cluster-os/source bench/src/mesh.ts [--seconds N] [--rounds N]
 *
 * Prints Markdown. Needs root. bench/src/mesh-emulated.ts runs it in an emulated machine, for hosts without kernel WireGuard.
 */
import { existsSync } from "node:fs";
import { availableParallelism, cpus, loadavg, release } from "node:os";
import { join } from "node:path";
import { kernelHasWireGuard } from "@cluster-os/node-wireguard";
import { readArguments } from "@cluster-os/std/drivers";
import { markdownTable } from "./markdown.ts";
import { VethPair } from "./mesh/veth-pair.ts";
import { TRANSPORTS, createTunnel, type Transport } from "./mesh/transports.ts";
import { runRole, ROLE } from "./mesh/roles.ts";
import { transportRows, rateOf, type Transfer } from "./mesh/rows.ts";

const { values, positionals } = readArguments({
  allowPositionals: true,
  options: { seconds: { type: "string", default: "5" }, rounds: { type: "string", default: "3" } },
});

if (positionals[0] === ROLE) await runRole(positionals.slice(1));
else await measure();

async function measure(): Promise<void> {
  await using link = await VethPair.create();
  const hasKernel = await kernelHasWireGuard();
  if (!hasKernel) console.error("this kernel has no WireGuard: only the others are measured");
  const transports = TRANSPORTS.filter((one) => !("where" in one) || one.where !== "kernel" || hasKernel);
  const addresses = new Map<Transport, string>();
  for (const transport of transports)
    addresses.set(transport, await createTunnel(link, transport, await wireguardGo()));
  const transfers: Transfer[] = [];
  for (let round = 1; round <= Number(values.rounds); round += 1) {
    for (const [transport, address] of addresses) {
      const roundTripUs = await link.roundTrip(address);
      const before = busyMs();
      const transfer = await link.transfer(address, Number(values.seconds));
      transfers.push({ transport, ...transfer, busyMs: busyMs() - before, roundTripUs });
      console.error(`round ${round}: ${transport.name} ${rateOf(transfer).toFixed(0)} Mbit/s`);
    }
  }
  const load = loadavg()[0]?.toFixed(1) ?? "?";
  console.log(`Linux ${release()}, ${availableParallelism()} cores, load ${load} at the end\n`);
  console.log(
    markdownTable(
      ["transport", "median (Mbit/s)", "range (Mbit/s)", "of plain (%)", "CPU (s/GB)", "round trip (µs)"],
      transportRows(transfers),
    ),
  );
}

/** Returns the busy time of all CPUs since the host booted. */
function busyMs(): number {
  return cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0);
}

/** Returns the wireguard-go next to this program if it is bundled, and builds one otherwise. */
async function wireguardGo(): Promise<string> {
  const bundled = join(import.meta.dirname, "wireguard-go");
  if (existsSync(bundled)) return bundled;
  const { wireguardGo: build } = await import("@cluster-os/tools/parts");
  return build();
}
