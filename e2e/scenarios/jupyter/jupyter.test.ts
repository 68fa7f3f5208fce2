/** JupyterHub on three nodes, used from the laptop. The browser test saves screenshots in dist/screenshots. */
import { MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";
import { access } from "./access.part.ts";
import { browser } from "./browser.part.ts";
import { JupyterCluster } from "./cluster.ts";
import { example } from "./example.part.ts";
import { failover } from "./failover.part.ts";
import { releases } from "./releases.part.ts";
import { spawns } from "./spawns.part.ts";

const cluster = scenario(
  {
    nodes: 3,
    features: "jupyter",
    timeoutScale: 3,
    waits: { atLeastMs: 5 * MINUTE_MS, everyMs: 2000 },
    repeatOnGuests: true,
    minutes: 35,
    diskGib: 16,
    group: "cluster",
  },
  JupyterCluster,
);

describe("JupyterHub", function () {
  this.timeout(25 * MINUTE_MS);

  before("three nodes boot", () => cluster.boot());
  beforeEach("the hub is ready", () => cluster.becomeReady());
  afterEach("the test's servers stop", () => cluster.stopServers());
  after(tearDownLab);

  for (const [name, part] of Object.entries({ browser, access, example, failover, spawns, releases }))
    describe(name, () => part(cluster));
});
