import { findCondition } from "@cluster-os/api";
import { expect } from "chai";
import { kubectlJson, must } from "../../support/cluster-os.ts";
import { probe } from "../../support/network/probe.ts";
import { allReady, type ClusterNodeObject } from "../../support/nodes.ts";
import { signalProgram, thaw } from "../../support/programs.ts";
import { MINUTE_MS, timed } from "../../support/scenario.ts";
import { waitUntilHealthy, statusOf } from "../../support/health.ts";
import { isNodeReady, lastHeartbeat } from "./kubernetes-node.ts";
import type { LanCluster } from "./lan-cluster.ts";

const BOOT_ID = "/proc/sys/kernel/random/boot_id";
/** Ample for a pod on a working node. A kubelet that first clears the cgroups of the previous boot needs minutes. */
const POD_TIMEOUT_MS = 40_000;

export function describeReadiness({ lab, nodes, node }: LanCluster): void {
  const target = () => node(3);

  beforeEach("the cluster is healthy", () => waitUntilHealthy(lab));

  it("a ClusterNode is not Ready while its Node is not Ready", async () => {
    const { machine, name } = target();
    const frozen = await signalProgram(machine, "kubelet", "STOP");
    try {
      expect(frozen, "the kubelet's process").to.have.length(1);
      await timed("the Node is not Ready", async () => !(await isNodeReady(name)));
      await timed(
        "the ClusterNode is not Ready",
        async () => (await readiness(name))?.status !== "True",
        MINUTE_MS,
      );
    } finally {
      await thaw(machine, frozen);
    }
    await timed("all Ready", () => allReady(nodes().length));
  });

  it("a ClusterNode is not Ready while its Node is missing", async () => {
    const { name } = target();
    const before = await readiness(name);
    await must(["kubectl", "delete", "node", name]);
    // The Node may be back between two polls. The time of the last transition shows the gap all the same.
    await timed(
      "the ClusterNode stops being Ready",
      async () => (await readiness(name))?.lastTransitionTime !== before?.lastTransitionTime,
      MINUTE_MS,
    );
    await timed("all Ready", () => allReady(nodes().length));
    expect(await isNodeReady(name), "the Node is Ready when its ClusterNode is").to.equal(true);
  });

  it("pods run as soon as a node is Ready after `systemctl reboot`", async () => {
    const { machine, name } = target();
    const bootId = await machine.run(["cat", BOOT_ID]);
    // The reboot may end the command before it reports success.
    await machine.exec(["systemctl", "reboot"]);
    await timed("another boot", async () => (await machine.run(["cat", BOOT_ID])) !== bootId, 3 * MINUTE_MS);
    const bootedAt = Date.now();
    await timed("Ready in this boot", async () => {
      const isBack =
        (await statusOf(machine)).kubernetes.state === "ready" && (await lastHeartbeat(name)) > bootedAt;
      return isBack && allReady(nodes().length);
    });
    expect(await probe(name, ["dns", "localhost"], POD_TIMEOUT_MS)).to.include({ succeeded: true });
  });
}

async function readiness(name: string) {
  const { status } = await kubectlJson<ClusterNodeObject>("get", "clusternode", name);
  return findCondition(status?.conditions, "Ready");
}
