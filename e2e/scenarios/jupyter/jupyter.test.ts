/**
 * JupyterHub on three nodes, used from the laptop. The browser test saves screenshots in dist/screenshots. To run single tests without a
 * new boot:
 *
 *     CLUSTER_OS_KEEP_LAB=1 node --conditions=@cluster-os/source run.ts jupyter --grep mDNS
 */
import { tearDownLab, MINUTE_MS, waitAtLeast } from "../../support/scenario.ts";
import { access } from "./access.part.ts";
import { browser } from "./browser.part.ts";
import { JupyterCluster } from "./cluster.ts";
import { example } from "./example.part.ts";
import { failover } from "./failover.part.ts";
import { releases } from "./releases.part.ts";
import { spawns } from "./spawns.part.ts";

describe("JupyterHub", function () {
  this.timeout(25 * MINUTE_MS);
  const cluster = new JupyterCluster();

  // Most checks start kubectl or Node, which takes CPU time from the cluster.
  before(() => waitAtLeast(5 * MINUTE_MS, 2000));
  before("three nodes boot", () => cluster.boot());
  beforeEach("the hub is ready", () => cluster.becomeReady());
  afterEach("the test's servers stop", () => cluster.stopServers());
  after(() => waitAtLeast(0));
  after(tearDownLab);

  for (const [name, part] of Object.entries({ browser, access, example, failover, spawns, releases }))
    describe(name, () => part(cluster));
});
