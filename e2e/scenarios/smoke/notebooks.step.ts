import { expect } from "chai";
import { addHubUser, reachHub, WHO_AND_WHERE } from "../../support/jupyter.ts";
import { repeatAfterOutage } from "../../support/outages.ts";
import { MINUTE_MS } from "../../support/scenario.ts";
import { uniqueName } from "../../support/users.ts";
import type { SmokeCluster } from "./cluster.ts";

export function notebooks(cluster: SmokeCluster): void {
  it("a cell runs in a pod and in a SLURM job, as the same user", async function () {
    this.timeout(20 * MINUTE_MS);
    const { machine } = cluster.first;
    const hub = await reachHub(cluster.lab, machine, 8 * MINUTE_MS);
    const user = await repeatAfterOutage(cluster.lab, () => addHubUser(hub, uniqueName("hedy")));
    const printed: string[] = [];
    for (const profile of ["pod", "slurm"]) {
      const runCell = async (isRepeat: boolean): Promise<string> => {
        if (isRepeat) await user.stop();
        await user.start(profile);
        const output = await user.runCell(WHO_AND_WHERE);
        await user.stop();
        return output;
      };
      printed.push(await repeatAfterOutage(cluster.lab, runCell));
    }
    const uid = Number(await machine.run(["id", "--user", user.name]));
    expect(printed[0]).to.equal(`${uid} none\n`);
    expect(printed[1]).to.match(new RegExp(`^${uid} \\d+\\n$`));
  });
}
