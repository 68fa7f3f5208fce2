import { expectCleanTeardown } from "../../support/teardown.ts";
import type { SmokeCluster } from "./cluster.ts";

export function teardown(cluster: SmokeCluster): void {
  it("`down` leaves no process, mount, namespace, link, cgroup or loop device", async function () {
    if (cluster.spec.reuse) this.skip();
    await expectCleanTeardown(cluster.lab, cluster.hostBefore);
  });
}
