import type { Lab, Machine } from "@cluster-os/lab";
import { shuffled } from "@cluster-os/std";
import { systemRng } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { kubectlOn } from "../../support/own-api.ts";
import { becomeWell, rolesOf, statuses } from "../../support/well.ts";

type Way = "at once" | "one after the other";

/** All machines without power, and with it again. */
export function describePower(lab: Lab): void {
  const ways = [
    ["at once", "one after the other"],
    ["one after the other", "at once"],
  ] as const;
  for (const [off, on] of ways) {
    it(`all lose their power ${off}, and get it back ${on}: they are the same cluster, with all that was in it`, async () => {
      const object = `before-${off}`.replaceAll(" ", "-");
      const before = await identities(lab);
      const [server] = (await rolesOf(lab)).servers;
      expect(await kubectlOn(server, ["create", "configmap", object])).to.be.a("string");
      const machines = await lab.machines();
      await inSomeOrder("off", machines, off, (machine) => machine.kill());
      await inSomeOrder("on", machines, on, (machine) => machine.start());
      await becomeWell(lab);
      expect(await identities(lab)).to.deep.equal(before);
      const [next] = (await rolesOf(lab)).servers;
      expect(await kubectlOn(next, ["get", "configmap", object, "--output=name"])).to.include(object);
    });
  }
}

async function inSomeOrder(
  what: string,
  machines: readonly Machine[],
  way: Way,
  act: (machine: Machine) => Promise<void>,
): Promise<void> {
  const order = shuffled(systemRng, machines);
  console.log(`        (${what} ${way}: ${order.map(({ name }) => name).join(", ")})`);
  if (way === "at once") await Promise.all(order.map(act));
  else for (const machine of order) await act(machine);
}

/** Who each machine is, and of which cluster. */
async function identities(lab: Lab): Promise<unknown> {
  return (await statuses(lab)).map(({ machine, status: { nodeId, clusterId, index, address } }) => ({
    machine: machine.name,
    ...{ nodeId, clusterId, index, address },
  }));
}
