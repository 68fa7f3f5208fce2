import type { Lab, Machine } from "@cluster-os/lab";
import { waitUntilHealthy } from "../storage/cluster.ts";
import { metadataMachine, usesMonitor, type Role } from "../storage/roles.ts";
import { measureStalls } from "../storage/stall.ts";

const AIMS: Readonly<Record<Role, readonly [title: string, seconds: number]>> = {
  disk: ["A disk, and a monitor that the client does not use", 20],
  monitor: ["A disk, and the client's monitor", 45],
  metadata: ["A disk, a monitor and the active metadata server", 70],
};
const MAX_CUTS = 7;

export const STALL_HEADERS = ["The dead node had", "Each stall (s)", "Aim (s)"];

/** Cuts one node's power at a time, with a writer on both others, until each role has been lost. Clients choose a monitor at random. */
export async function stallRows(lab: Lab): Promise<(readonly string[])[]> {
  const stalls: Record<Role, number[]> = { disk: [], monitor: [], metadata: [] };
  const isMissing = (role: Role): boolean => stalls[role].length === 0;
  for (let cut = 0; cut < MAX_CUTS && Object.values(stalls).some(({ length }) => length === 0); cut += 1) {
    const machines = await waitUntilHealthy(lab);
    const metadata = await metadataMachine(machines);
    const choices = await Promise.all(machines.map((victim) => choice(victim, machines, metadata)));
    const next = choices.find(({ lost }) => lost.some(isMissing)) ?? choices[cut % choices.length];
    if (!next) break;
    const seconds = await measureStalls(next.victim, next.writers);
    for (const [at, role] of next.lost.entries()) stalls[role].push(seconds[at] ?? NaN);
    console.error(`${next.victim.name} lost its power: ${next.lost.join(", ")}: ${seconds.join(", ")} s`);
  }
  return (["disk", "monitor", "metadata"] as const).map((role) => [
    AIMS[role][0],
    stalls[role].map((seconds) => seconds.toFixed(0)).join(", ") || "not measured",
    String(AIMS[role][1]),
  ]);
}

async function choice(
  victim: Machine,
  machines: readonly Machine[],
  metadata: Machine,
): Promise<{ victim: Machine; writers: readonly Machine[]; lost: readonly Role[] }> {
  const writers = machines.filter((machine) => machine !== victim);
  const lostBy = async (writer: Machine): Promise<Role> => {
    if (victim === metadata) return "metadata";
    return (await usesMonitor(writer, victim)) ? "monitor" : "disk";
  };
  return { victim, writers, lost: await Promise.all(writers.map(lostBy)) };
}
