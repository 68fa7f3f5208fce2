import {
  expectNodeNamesInPods,
  expectNodeNamesOnHosts,
  expectOutsideNameInPods,
} from "../../support/network/names.ts";
import { expectNodePortFromLaptop } from "../../support/network/node-port.ts";
import type { SmokeCluster } from "./cluster.ts";

export function network(cluster: SmokeCluster): void {
  it("node names resolve to mesh addresses, on hosts and in pods", async () => {
    await expectNodeNamesOnHosts(cluster.nodes);
    await expectNodeNamesInPods(cluster.first, cluster.nodes);
  });

  it("a pod resolves a name outside the cluster", () => expectOutsideNameInPods(cluster.first));

  it("the laptop reaches a NodePort in openPorts, and no other", () =>
    expectNodePortFromLaptop(cluster.lab, cluster.nodes));
}
