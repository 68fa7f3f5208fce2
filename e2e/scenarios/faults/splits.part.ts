import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { writes } from "../../support/own-api.ts";
import { timed } from "../../support/scenario.ts";
import { becomeWell, rolesOf, statusOf } from "../../support/well.ts";

/** The network in two, with servers on either side. The smaller side has one of the three, and so many workers. */
export function describeSplits(lab: Lab, machines: number): void {
  const sizes = machines > 3 ? [0, 1] : [0];
  for (const workers of sizes) {
    it(`split ${workers + 1} | ${machines - workers - 1}: the side with more servers goes on, the other takes no writes, and it heals`, async () => {
      const roles = await rolesOf(lab);
      const few = [...roles.servers.slice(0, 1), ...roles.workers.slice(0, workers)];
      const many = [...roles.servers.slice(1), ...roles.workers.slice(workers)];
      await lab.partition([numbers(few), numbers(many)]);
      await timed("a write by the majority", () => writes(many[0]));
      expect(await writes(few[0]), "a write by the minority").to.equal(false);
      await timed("both sides miss each other", async () => {
        const [one, other] = await Promise.all([few, many].map(([machine]) => statusOf(machine as Machine)));
        return one?.members.failed === many.length && other?.members.failed === few.length;
      });
      // Those that lived side by side since the split have found out by now that they may not write.
      expect(await writes(few[0]), "a write by the minority").to.equal(false);
      expect(await writes(many[0]), "a write by the majority").to.equal(true);
      await lab.heal();
      await becomeWell(lab);
    });
  }
}

const numbers = (machines: readonly Machine[]): readonly number[] => machines.map(({ number }) => number);
