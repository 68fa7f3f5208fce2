import { agentLeaseName, NAMESPACE } from "@cluster-os/api";
import type { Lab, Machine } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { giveClockBack, setClock, takeClock } from "../../support/clock.ts";
import { readySince } from "../../support/machines.ts";
import { kubectlOn, writes } from "../../support/own-api.ts";
import { timed } from "../../support/scenario.ts";
import { autopilotLeader, becomeWell, rolesOf, statusOf } from "../../support/well.ts";

const HOUR_MS = 3_600_000;
/** Longer than any Lease that judges a machine or a leader lives without being renewed. */
const LEASES_MS = 20_000;

/** The clock of the server that decides for all, as its daemons see it. */
export function describeClock(lab: Lab): void {
  it("a server's clock is set an hour ahead, and back: nobody loses a role, and no node its readiness", async () => {
    const server = await autopilotLeader(lab);
    const other = (await rolesOf(lab)).servers.find(({ number }) => number !== server.number);
    try {
      await takeClock(server);
      await becomeWell(lab);
      // It leads on, so that its clock is in the Lease by which the others judge it.
      const before = { ready: await readySince(), roles: await epoch(server) };
      for (const [offset, aheadMs] of [
        ["+1h", HOUR_MS],
        ["+0", 0],
      ] as const) {
        await setClock(server, offset);
        await timed(`its clock is at ${offset}`, async () => near(await renewedAt(server, other), aheadMs));
        await delay(LEASES_MS);
        expect(await writes(server), "a write on it").to.equal(true);
        expect(await readySince()).to.deep.equal(before.ready);
        expect(await epoch(server), "decisions about roles").to.equal(before.roles);
      }
    } finally {
      await giveClockBack(server);
    }
    await becomeWell(lab);
  });
}

async function epoch(server: Machine): Promise<number | undefined> {
  return (await statusOf(server)).controlPlane.autopilot?.epoch;
}

/** How far from now the last renewal of its agent's Lease is, in milliseconds, as another server reads it. */
async function renewedAt(server: Machine, reader: Machine | undefined): Promise<number> {
  const { name } = await statusOf(server);
  const lease = await kubectlOn(reader, [
    ...["get", "lease", agentLeaseName(name), `--namespace=${NAMESPACE}`, "--output=json"],
  ]);
  const { spec } = JSON.parse(lease ?? "") as { readonly spec: { readonly renewTime: string } };
  return Date.parse(spec.renewTime) - Date.now();
}

function near(oneMs: number, otherMs: number): boolean {
  return Math.abs(oneMs - otherMs) < HOUR_MS / 60;
}
