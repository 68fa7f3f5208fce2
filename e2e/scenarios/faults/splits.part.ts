import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { acceptsWrite } from "../../support/local-kubectl.ts";
import { timed } from "../../support/scenario.ts";
import { waitUntilHealthy, rolesOf, statusOf } from "../../support/health.ts";

/** Partitions the network with servers on both sides. The minority has one of the three servers, and zero or one workers. */
export function describeSplits(lab: Lab, machines: number): void {
  const sizes = machines > 3 ? [0, 1] : [0];
  for (const workers of sizes) {
    it(`split ${workers + 1} | ${machines - workers - 1}: the majority continues, the minority accepts no writes, and the cluster recovers`, async () => {
      const roles = await rolesOf(lab);
      const minority = [...roles.servers.slice(0, 1), ...roles.workers.slice(0, workers)];
      const majority = [...roles.servers.slice(1), ...roles.workers.slice(workers)];
      await lab.partition([numbers(minority), numbers(majority)]);
      await timed("a write by the majority", () => acceptsWrite(majority[0]));
      expect(await acceptsWrite(minority[0]), "a write by the minority").to.equal(false);
      await timed("each side sees the other as failed", async () => {
        const [one, other] = await Promise.all(
          [minority, majority].map(([machine]) => statusOf(machine as Machine)),
        );
        return one?.members.failed === majority.length && other?.members.failed === minority.length;
      });
      // Check again now that both sides have detected the partition.
      expect(await acceptsWrite(minority[0]), "a write by the minority").to.equal(false);
      expect(await acceptsWrite(majority[0]), "a write by the majority").to.equal(true);
      await lab.heal();
      await waitUntilHealthy(lab);
    });
  }
}

const numbers = (machines: readonly Machine[]): readonly number[] => machines.map(({ number }) => number);
