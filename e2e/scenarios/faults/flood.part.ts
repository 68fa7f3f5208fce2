import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { linkLocalAddressOf } from "../../support/firewall.ts";
import { MINUTE_MS, timed } from "../../support/scenario.ts";
import type { MachinesByRole } from "../../support/machines.ts";
import { statusOf } from "../../support/health.ts";

const GOSSIP_PORT = 8686;
const PER_SECOND = 20_000;
const SECONDS = 30;
const FLOODER = "/run/flooder.ts";
/** bootstrap's counters of rejected datagrams. It does not count datagrams with an unknown header. */
const REJECTION_COUNTERS = [
  "formation.refused",
  ...["malformed", "foreign", "unknownKey", "unopened", "forged", "replayed"].map(
    (reason) => `membership.${reason}`,
  ),
];

/** Adds a test that floods one node of a running cluster with invalid datagrams. */
export function describeFlood(byRole: () => MachinesByRole): void {
  it("no member is declared failed, and no new member appears", async function () {
    this.timeout(3 * MINUTE_MS);
    const { servers, worker } = byRole();
    const [target] = servers;
    if (!target) throw new Error("there is no server");
    const machines = [...servers, worker];
    const source = await readFile(join(import.meta.dirname, "../../support/flooder.ts"), "utf8");
    await worker.run(["tee", FLOODER], { stdin: Buffer.from(source) });
    const since = (await target.run(["date", "+%s.%N"])).trim();
    const before = await countsOf(target);

    const address = `${await linkLocalAddressOf(target.name)}%eth0`;
    const args = [address, GOSSIP_PORT, PER_SECOND, SECONDS].map(String);
    const output = await worker.run(["/usr/lib/cluster-os/bin/node", FLOODER, ...args]);
    const { sent, beacons } = JSON.parse(output) as { readonly sent: number; readonly beacons: number };

    const after = await countsOf(target);
    const of = (name: keyof Counts): number => after[name] - before[name];
    console.log(
      `        (${sent} datagrams from ${beacons} beacons and noise: ${of("rejected")} rejected, ${of("dropped")} dropped ` +
        `by the kernel, ${of("refutations")} refuted suspicions)`,
    );
    expect(beacons, "captured beacons").to.be.greaterThan(0);
    // A busy host sends fewer than requested, but a fifth is still a flood.
    expect(sent, "datagrams").to.be.greaterThan((PER_SECOND * SECONDS) / 5);
    expect(of("rejected"), "rejected by bootstrap").to.be.greaterThan(0);
    // A quarter is uncounted noise, and packets that the network drops are not counted either.
    expect(of("rejected") + of("dropped"), "datagrams that arrived").to.be.greaterThan(0.5 * sent);
    // A node whose acks were dropped may still be suspected briefly, but must recover.
    const areAlive = async (): Promise<boolean> => {
      const found = await Promise.all(machines.map(statusOf));
      return found.every(({ members }) => members.alive === machines.length && members.failed === 0);
    };
    await timed("every node sees all members alive", areAlive);
    expect((await Promise.all(machines.map((one) => failuresSince(one, since)))).flat()).to.deep.equal([]);
  });
}

interface Counts {
  readonly rejected: number;
  /** Dropped by the kernel, because the process did not read them in time. */
  readonly dropped: number;
  readonly refutations: number;
}

async function countsOf(machine: Machine): Promise<Counts> {
  const { counters } = await statusOf(machine);
  const table = await machine.run(["cat", "/proc/net/udp6"]);
  const port = GOSSIP_PORT.toString(16).toUpperCase();
  const drops = [...table.matchAll(new RegExp(`:${port} .* (\\d+)\\s*$`, "gm"))].map(([, count]) =>
    Number(count),
  );
  return {
    rejected: REJECTION_COUNTERS.reduce((sum, name) => sum + (counters[name] ?? 0), 0),
    dropped: drops.reduce((sum, count) => sum + count, 0),
    refutations: counters["membership.refutations"] ?? 0,
  };
}

/** Returns the lines of bootstrap's log that report a failed member. */
async function failuresSince(machine: Machine, since: string): Promise<readonly string[]> {
  const journal = await machine.run([
    ...["journalctl", "--unit=cluster-os-bootstrap", `--since=@${since}`, "--output=cat", "--quiet"],
  ]);
  return journal
    .split("\n")
    .filter((line) => line.includes("a member's state changed") && line.includes('"status":"failed"'));
}
