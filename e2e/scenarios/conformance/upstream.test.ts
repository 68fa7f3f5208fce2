/** Kubernetes' own [Conformance] tests, run from the laptop with an administrator's kubeconfig, on a cluster with every feature. */
import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { buildSuite, TEST_REGISTRY, type Suite } from "@cluster-os/tools/conformance";
import { expect } from "chai";
import { expectCondition } from "../../support/jupyter.ts";
import { LaptopKubectl } from "../../support/laptop-kubectl.ts";
import { MINUTE_MS, scenario, SLOW_NODES, tearDownLab } from "../../support/scenario.ts";
import { KubernetesCluster } from "../kubernetes/cluster.ts";
import { outcomeOf } from "./report.ts";

const LOGS = join(import.meta.dirname, "../../../dist/logs/conformance");

/** The pattern of the tests' names in each area. */
const AREAS = {
  networking: String.raw`\[sig-network\]`,
  scheduling: String.raw`\[sig-scheduling\]`,
  storage: String.raw`\[sig-storage\]`,
  admission: String.raw`\[sig-api-machinery\] (\w*Admission\w+|CustomResourceConversionWebhook|ResourceQuota) `,
};
/** The kubelet removes images that are not pinned when the host's disk is nearly full. */
const IMPORT = `export CONTAINERD_NAMESPACE=k8s.io; ctr images import -
  for name in $(ctr images list --quiet 'name~=${TEST_REGISTRY}'); do
    ctr images label "$name" io.cri-containerd.pinned=pinned
  done`;
/** Most tests wait for pods. ginkgo runs those that need the whole cluster alone. */
const PARALLEL_TESTS = 4;

const cluster = scenario(
  { nodes: 3, features: "all", ...SLOW_NODES, capabilities: ["host-files"], minutes: 35, diskGib: 20 },
  KubernetesCluster,
);

describe("Kubernetes' conformance tests", function () {
  this.timeout(60 * MINUTE_MS);

  let suite: Suite;
  let administrator: LaptopKubectl;

  before("the suite is built, and the nodes boot and import its images", async () => {
    suite = await buildSuite();
    await mkdir(LOGS, { recursive: true });
    await cluster.boot();
    await cluster.becomeHealthy();
    await cluster.eventually("the hub is ready", () => expectCondition("Ready", "True"), 10 * MINUTE_MS);
    for (const image of suite.images) {
      const stdin = await readFile(image);
      for (const machine of cluster.machines) await machine.run(["sh", "-ec", IMPORT], { stdin });
    }
    administrator = await LaptopKubectl.forNewUser(cluster.lab, { admin: true });
  });

  after(tearDownLab);

  for (const [area, pattern] of Object.entries(AREAS))
    it(area, async () => {
      const [report, log] = [join(LOGS, `${area}.json`), join(LOGS, `${area}.log`)];
      await rm(report, { force: true });
      const { stdout, stderr, exitCode } = await administrator.program(
        [
          suite.ginkgo,
          ...[`--procs=${PARALLEL_TESTS}`, "--timeout=50m", "--no-color", "--silence-skips"],
          ...["--label-filter=Conformance", `--focus=${pattern}`, `--json-report=${report}`],
          ...[suite.tests, "--", "--provider=skeleton", "--disable-log-dump"],
        ],
        suite.env,
      );
      await writeFile(log, stdout + stderr);
      const { passed, failed, skipped } = outcomeOf(await readFile(report, "utf8"));
      console.log(`      ${passed.length} passed, ${failed.length} failed, ${skipped.length} skipped`);
      for (const test of skipped) console.log(`      skipped: ${test}`);
      expect(failed, `see ${log}`).to.deep.equal([]);
      expect(exitCode, `ginkgo's exit code; see ${log}`).to.equal(0);
      expect(passed).to.have.length.above(0);
    });
});
