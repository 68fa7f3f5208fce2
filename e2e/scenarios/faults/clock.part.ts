import { agentLeaseName, NAMESPACE } from "@cluster-os/api";
import type { Lab, Machine } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { removeFakeClock, setClock, installFakeClock } from "../../support/clock.ts";
import { readySince } from "../../support/machines.ts";
import { kubectlOn, acceptsWrite } from "../../support/local-kubectl.ts";
import { timed } from "../../support/scenario.ts";
import { autopilotLeader, waitUntilHealthy, rolesOf, statusOf } from "../../support/health.ts";

const HOUR_MS = 3_600_000;
/** Longer than the duration of any node or leader Lease. */
const LEASES_MS = 20_000;

/** Steps the clock that the autopilot leader's daemons see. */
export function describeClock(lab: Lab): void {
  it("a server's clock jumps an hour ahead and back: no node loses its role or its readiness", async () => {
    const server = await autopilotLeader(lab);
    const other = (await rolesOf(lab)).servers.find(({ number }) => number !== server.number);
    try {
      await installFakeClock(server);
      await waitUntilHealthy(lab);
      // The server remains the leader, so the Lease that the others evaluate has timestamps from its clock.
      const before = { ready: await readySince(), roles: await epoch(server) };
      for (const [offset, aheadMs] of [
        ["+1h", HOUR_MS],
        ["+0", 0],
      ] as const) {
        await setClock(server, offset);
        await timed(`its clock is at ${offset}`, async () => near(await renewedAt(server, other), aheadMs));
        await delay(LEASES_MS);
        expect(await acceptsWrite(server), "a write on it").to.equal(true);
        expect(await readySince()).to.deep.equal(before.ready);
        expect(await epoch(server), "the roles epoch").to.equal(before.roles);
      }
    } finally {
      await removeFakeClock(server);
    }
    await waitUntilHealthy(lab);
  });
}

async function epoch(server: Machine): Promise<number | undefined> {
  return (await statusOf(server)).controlPlane.autopilot?.epoch;
}

/** Returns how far the renewal time in its node-agent's Lease is from now, in milliseconds, as read on another server. */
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
