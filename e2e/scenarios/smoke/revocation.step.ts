import { expect } from "chai";
import { must, namesOf } from "../../support/cluster-os.ts";
import { allReady } from "../../support/nodes.ts";
import { expectNewMungeKey, expectNewGossipKey, isMember, isPeer } from "../../support/revocation.ts";
import { eventually, timed } from "../../support/scenario.ts";
import type { SmokeCluster } from "./cluster.ts";

export function revocation(cluster: SmokeCluster): void {
  it("a revoked node leaves gossip, the mesh and Kubernetes", async () => {
    const { failed, survivors } = cluster;
    const key = (await failed.machine.run(["wg", "show", "cos0", "public-key"])).trim();
    expect(await isMember(survivors, failed.name), "a member before").to.equal(true);
    expect(await isPeer(survivors, key), "a peer before").to.equal(true);
    await eventually("a server accepts the revocation", () => must(["revoke", failed.name]));
    await timed(
      "out of gossip and the mesh",
      async () => !(await isMember(survivors, failed.name)) && !(await isPeer(survivors, key)),
    );
    await timed("no Node", async () => !(await namesOf("nodes")).includes(failed.name));
    await timed("only the others are left, all Ready", () => allReady(cluster.size - 1));
  });

  it("the keys that it knew are replaced", async () => {
    await expectNewGossipKey(cluster.failed.name);
    await expectNewMungeKey(cluster.survivors, cluster.failed.machine);
  });
}
