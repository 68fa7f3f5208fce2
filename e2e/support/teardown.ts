import type { Lab } from "@cluster-os/lab";
import { expect } from "chai";
import { currentCluster, must } from "./cluster-os.ts";
import { hostState, nullMode, processesInside, stillRunning, type HostState } from "./host-state.ts";

/** Runs `cluster-os down` on a running lab. The host must then be as it was before the lab came up. */
export async function expectCleanTeardown(lab: Lab, before: HostState): Promise<void> {
  const statuses = await Promise.all((await lab.machines()).map((machine) => machine.status()));
  const inside = await processesInside(statuses.flatMap(({ leader }) => leader ?? []));
  // The host may see a guest as one process.
  expect(inside.length).to.be.greaterThan(currentCluster().has("host-files") ? 30 : 0);
  await must(["down"]);
  expect(await stillRunning(inside)).to.deep.equal([]);
  expect(await hostState()).to.deep.equal(before);
  expect(await nullMode()).to.equal(0o666);
}
