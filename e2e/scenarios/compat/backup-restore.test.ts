/** A backup from the Kubernetes version of the releases, restored into a new cluster. */
import { LAST_RELEASE } from "@cluster-os/tools/released-packages";
import { addMissingUsers, bootWithHub } from "../../support/full-lab.ts";
import { reachHub } from "../../support/jupyter.ts";
import { bootWithReleasedKubernetes } from "../../support/kubernetes-upgrade.ts";
import { MINUTE_MS, scenario, SLOW_NODES, tearDownLab } from "../../support/scenario.ts";
import { fillAndBackUp } from "../data-safety/fill-and-back-up.part.ts";
import { restoreFromNothing } from "../data-safety/restore.part.ts";

const cluster = scenario({ nodes: 1, features: "all", ...SLOW_NODES, minutes: 15, diskGib: 14 });

describe("a backup moves to a newer Kubernetes", function () {
  this.timeout(20 * MINUTE_MS);
  const { lab } = cluster;

  describe("on the Kubernetes package of the last release", () => {
    before("the cluster has two users", async function () {
      // Without a cache, the release's build compiles Kubernetes.
      this.timeout(60 * MINUTE_MS);
      await bootWithReleasedKubernetes(cluster, LAST_RELEASE.features);
      await reachHub(lab, await lab.machine(1), 8 * MINUTE_MS);
      await addMissingUsers(lab, "ada", "grace");
    });
    after(tearDownLab);
    fillAndBackUp(lab);
  });

  describe("on a new cluster", () => {
    before("one node boots", () => bootWithHub(cluster));
    after(tearDownLab);
    restoreFromNothing(lab);
  });
});
