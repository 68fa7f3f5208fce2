/**
 * Kubernetes as its users see it from the laptop, on three nodes with storage.
 */
import { helm } from "@cluster-os/tools/helm";
import { MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";
import { STORAGE_NODES } from "../storage/cluster.ts";
import { access } from "./access.part.ts";
import { KubernetesCluster } from "./cluster.ts";
import { guide } from "./guide.part.ts";
import { images } from "./images.part.ts";
import { powerCut } from "./power-cut.part.ts";
import { registries } from "./registries.part.ts";
import { switches } from "./switches.part.ts";
import { tutorials } from "./tutorials.part.ts";

const cluster = scenario(
  {
    ...STORAGE_NODES,
    capabilities: ["host-files"],
    waits: { atLeastMs: 4 * MINUTE_MS, everyMs: 1500 },
    minutes: 30,
    diskGib: 16,
    group: "cluster",
  },
  KubernetesCluster,
);

describe("Kubernetes from a laptop", function () {
  this.timeout(20 * MINUTE_MS);

  before("helm is built while the host is idle", () => helm());
  before("three nodes boot", () => cluster.boot());
  after(tearDownLab);

  // `access` starts with a closed port. The parts from `registries` on restart or stop parts of the cluster.
  const parts = { access, guide, tutorials, images, registries, switches, powerCut };
  for (const [name, part] of Object.entries(parts))
    describe(name, () => {
      before("the cluster is healthy", () => cluster.becomeHealthy());
      part(cluster);
    });
});
