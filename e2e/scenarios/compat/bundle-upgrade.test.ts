import { MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";
import { waitUntilHealthy } from "../../support/health.ts";
import { describeBundleUpgrade } from "./bundle-upgrade.part.ts";

const cluster = scenario({ nodes: 3, capabilities: ["host-files"], minutes: 15, diskGib: 6 });

describe("a cluster of this checkout", function () {
  this.timeout(20 * MINUTE_MS);
  const { lab } = cluster;

  before(async () => {
    await cluster.boot();
    await waitUntilHealthy(lab);
  });

  after(tearDownLab);

  describeBundleUpgrade(lab);
});
