import { Lab } from "@cluster-os/lab";
import { LAB } from "../../support/cluster-os.ts";
import { bootFreshLab, tearDownLab, MINUTE_MS } from "../../support/scenario.ts";
import { waitUntilHealthy } from "../../support/health.ts";
import { describeBundleUpgrade } from "./bundle-upgrade.part.ts";

describe("a cluster of this checkout", function () {
  this.timeout(20 * MINUTE_MS);
  const lab = new Lab({ name: LAB });

  before(async () => {
    const isKept = process.env["CLUSTER_OS_KEEP_LAB"] !== undefined && (await lab.machines()).length > 0;
    if (!isKept) await bootFreshLab(3);
    await waitUntilHealthy(lab);
  });

  after(tearDownLab);

  describeBundleUpgrade(lab);
});
