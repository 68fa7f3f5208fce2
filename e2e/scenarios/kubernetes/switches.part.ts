/** Turns each add-on off, and on again. */
import { expect } from "chai";
import { must, patch } from "../../support/cluster-os.ts";
import { LIST_PODS } from "../../support/laptop-kubectl.ts";
import { eventually } from "../../support/scenario.ts";
import { apiAddressOf, type KubernetesCluster } from "./cluster.ts";
import { ADMIT_ONE_LABEL, TestNamespace, WAIT } from "./namespace.ts";

export function switches(cluster: KubernetesCluster): void {
  const ns = new TestNamespace(cluster);

  it("namespaces can be deleted without metrics-server", async () => {
    const registration = "apiservice/v1beta1.metrics.k8s.io";
    const scale = (replicas: number) =>
      ns.run("scale", "-n=kube-system", "deployment/cluster-os-metrics-server", `--replicas=${replicas}`);
    await eventually("the metrics API is registered", () => ns.run("get", registration));
    await scale(0);
    try {
      await eventually("the metrics API is gone", async () =>
        expect(await ns.run("get", registration, "--ignore-not-found")).to.equal(""),
      );
      await ns.run("create", "namespace", `${ns.name}-2`);
      await ns.run("delete", "namespace", `${ns.name}-2`, WAIT);
    } finally {
      await scale(1);
    }
    await eventually("kubectl top works again", () => ns.run("top", "nodes"));
  });

  it("a NetworkPolicy does not apply while policies are off, and kubectl warns", async () => {
    const turn = (networkPolicies: string) =>
      patch("clusterconfiguration", "cluster", { spec: { networkPolicies } });
    const [target] = await Promise.all([
      ns.startPod("guarded", 0, { app: "guarded" }),
      ns.startPod("stranger", 1),
    ]);
    await ns.client.apply(ADMIT_ONE_LABEL);
    await ns.isBlocked("stranger", target);
    await turn("Disabled");
    try {
      await ns.untilEnforcementIs("False");
      await ns.reaches("stranger", target);
      const another = { ...ADMIT_ONE_LABEL, metadata: { name: "another" } };
      expect(await ns.warningsOf(another)).to.contain("does not enforce");
    } finally {
      await turn("Enabled");
    }
    await ns.isBlocked("stranger", target);
  });

  it("--close closes the API's port and gives up the address, until the next kubeconfig", async () => {
    const address = await apiAddressOf(ns.client);
    await must(["kubeconfig", "--close"]);
    await cluster.apiIsClosed();
    await eventually("no node has the address", async () =>
      expect(await cluster.holdersOf(address)).to.have.length(0),
    );
    await must(["kubeconfig", "--user", ns.client.user]);
    await eventually("the earlier kubeconfig works again", () => ns.client.run(LIST_PODS));
  });
}
