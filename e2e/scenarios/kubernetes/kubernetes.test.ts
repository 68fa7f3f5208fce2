/**
 * Kubernetes as its users see it from the laptop, on three nodes with storage. To run single tests without a new boot:
 *
 *     CLUSTER_OS_KEEP_LAB=1 node --conditions=@cluster-os/source run.ts kubernetes --grep NetworkPolicy
 */
import { helm } from "@cluster-os/tools/helm";
import { tearDownLab, MINUTE_MS, waitAtLeast } from "../../support/scenario.ts";
import { access } from "./access.part.ts";
import { KubernetesCluster } from "./cluster.ts";
import { guide } from "./guide.part.ts";
import { images } from "./images.part.ts";
import { powerCut } from "./power-cut.part.ts";
import { registries } from "./registries.part.ts";
import { switches } from "./switches.part.ts";
import { tutorials } from "./tutorials.part.ts";

describe("Kubernetes from a laptop", function () {
  this.timeout(20 * MINUTE_MS);
  const cluster = new KubernetesCluster();

  before(() => waitAtLeast(4 * MINUTE_MS, 1500));
  before("helm is built while the host is idle", () => helm());
  before("three nodes boot", () => cluster.boot());
  after(tearDownLab);
  after(() => waitAtLeast(0));

  // `access` starts with a closed port. The parts from `registries` on restart or stop parts of the cluster.
  const parts = { access, guide, tutorials, images, registries, switches, powerCut };
  for (const [name, part] of Object.entries(parts))
    describe(name, () => {
      before("the cluster is healthy", () => cluster.becomeHealthy());
      part(cluster);
    });
});
