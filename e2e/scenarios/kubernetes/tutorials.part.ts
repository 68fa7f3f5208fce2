/** The kinds of manifests in Kubernetes' tutorials, applied from the laptop. */
import { join } from "node:path";
import { expect } from "chai";
import { eventually } from "../../support/scenario.ts";
import { lanAddressOf, type KubernetesCluster } from "./cluster.ts";
import { ADMIT_ONE_LABEL, TestNamespace, WAIT, workload } from "./namespace.ts";

const HUB_CHART = join(import.meta.dirname, "../../../infra/charts/jupyterhub");
const PORT = 8091;

export function tutorials(cluster: KubernetesCluster): void {
  const ns = new TestNamespace(cluster);

  before("a web server runs", async () => {
    await ns.client.apply(workload("Deployment", "web"));
    await ns.rollout("deployment/web");
  });

  it("a StatefulSet's claim is bound, and its data follows the pod to another node", async () => {
    const claim = {
      metadata: { name: "data" },
      spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Mi" } } },
    };
    const volumeMounts = [{ name: "data", mountPath: "/data" }];
    await ns.client.apply(workload("StatefulSet", "db", { volumeMounts }, { volumeClaimTemplates: [claim] }));
    await ns.rollout("statefulset/db");
    expect(await ns.read("pvc/data-db-0", ".status.phase")).to.equal("Bound");
    await ns.run("exec", "db-0", "--", "/probe", "write", "/data/note", "hello");
    const first = await ns.read("pod/db-0", ".spec.nodeName");
    const other = cluster.nodes.find(({ name }) => name !== first)?.name;
    await ns.patch("statefulset/db", {
      template: { spec: { nodeSelector: { "kubernetes.io/hostname": other } } },
    });
    await eventually("the pod has its file on the other node", async () => {
      expect(await ns.read("pod/db-0", ".spec.nodeName")).to.equal(other);
      expect(await ns.run("exec", "db-0", "--", "/probe", "read", "/data/note")).to.equal("hello");
    });
  });

  it("a LoadBalancer Service responds on every node's LAN address until it is deleted", async () => {
    const rule = new RegExp(`${PORT}.*a LoadBalancer Service`);
    const firewalls = () => cluster.onAll("nft", "list", "table", "inet", "cluster_os");
    await ns.expose("web", PORT);
    await ns.respondsOn("web", PORT, await Promise.all(cluster.nodes.map(lanAddressOf)));
    for (const rules of await firewalls()) expect(rules).to.match(rule);

    await ns.patch("service/web", { externalTrafficPolicy: "Local" });
    const hosts = (await ns.read("pods", ".items[*].spec.nodeName", "--selector=app=web")).split(" ");
    const withPod = cluster.nodes.filter(({ name }) => hosts.includes(name));
    await ns.respondsOn("web", PORT, await Promise.all(withPod.map(lanAddressOf)));

    await ns.run("delete", "service/web");
    await eventually("the port is closed", async () => {
      for (const rules of await firewalls()) expect(rules).not.to.match(rule);
    });
  });

  for (const [use, port, protocol] of [
    ["SSH", 22, "TCP"],
    ["gossip", 8686, "TCP"],
    ["WireGuard", 51_820, "UDP"],
  ] as const)
    it(`a LoadBalancer Service does not get the port of ${use}, and an event reports that`, async () => {
      const name = use.toLowerCase();
      await ns.expose(name, port, protocol);
      await eventually("the event", async () =>
        expect(await ns.run("events", `--for=service/${name}`)).to.contain(
          `${port}/${protocol.toLowerCase()} is reserved for ${use}`,
        ),
      );
      expect(await ns.read(`service/${name}`, ".status.loadBalancer.ingress[*].ip")).to.equal("");
    });

  it("a NetworkPolicy admits only pods with the label, on the same node and from another", async () => {
    await ns.untilEnforcementIs("True");
    const [target] = await Promise.all([
      ns.startPod("guarded", 0, { app: "guarded" }),
      ns.startPod("near", 0),
      ns.startPod("far", 1),
    ]);
    expect(await ns.warningsOf(ADMIT_ONE_LABEL)).to.equal("");
    for (const pod of ["near", "far"]) {
      await ns.isBlocked(pod, target);
      await ns.run("label", "pod", pod, "access=true");
      await ns.reaches(pod, target);
    }
  });

  it("the rules of NetworkPolicies make no exception for pings", async () => {
    await ns.untilEnforcementIs("True");
    await eventually("the shared rules exist", async () => {
      for (const rules of await cluster.onAll("iptables", "--list-rules", "KUBE-NWPLCY-COMMON"))
        expect(rules).to.include("ESTABLISHED").and.not.include("icmp");
    });
  });

  it("a NetworkPolicy's egress rules do not widen its ingress rules", async () => {
    const labels = { app: "pair" };
    const [target] = await Promise.all([ns.startPod("left", 1, labels), ns.startPod("right", 2, labels)]);
    await ns.reaches("right", target);
    const ingress = [{ from: [{ ipBlock: { cidr: "192.0.2.99/32" } }] }];
    const spec = {
      podSelector: { matchLabels: labels },
      policyTypes: ["Ingress", "Egress"],
      ingress,
      egress: [{}],
    };
    await ns.client.apply({ ...ADMIT_ONE_LABEL, metadata: { name: "pair" }, spec });
    await ns.isBlocked("right", target);
  });

  it("the NetworkPolicy of notebooks blocks other notebooks and the control plane", async () => {
    const notebook = { component: "singleuser-server" };
    const [other] = await Promise.all([
      ns.startPod("bob", 1, notebook),
      ns.startPod("ada", 2, notebook),
      ns.startPod("proxy", 0, { component: "proxy" }),
    ]);
    const internal = [
      `${await ns.read("pod/ada", ".status.hostIP")}:10250`,
      `${await ns.read("pod/bob", ".status.hostIP")}:6443`,
    ];
    for (const target of internal) await ns.reaches("ada", target, "HTTPS server");
    await ns.reaches("ada", other);
    const values = ["hub.image.tag=1", "proxy.chp.image.tag=1"];
    for (const name of ["mesh", "pods"]) {
      const network = await ns.read("configmap/address-plan", `.data.${name}`, "-n=cluster-os");
      values.push(`clusterOs.networks.${name}=${network}`);
    }
    await ns.client.apply(
      await ns.client.helm([
        "template",
        HUB_CHART,
        "--show-only=templates/network-policy.yaml",
        `--set-string=${values.join()}`,
      ]),
    );
    for (const target of [other, ...internal]) await ns.isBlocked("ada", target);
    await ns.reaches("proxy", other);
    await eventually("DNS responds", () =>
      ns.run("exec", "ada", "--", "/probe", "dns", "kubernetes.default"),
    );
  });

  it("kubectl top shows every node, and an autoscaler adds a pod", async () => {
    await ns.client.apply(workload("Deployment", "hungry", { args: ["fill", "8"] }));
    await ns.run("autoscale", "deployment/hungry", "--min=1", "--max=2", "--memory=50%");
    const showsAllNodes = async (): Promise<void> => {
      const top = await ns.run("top", "nodes");
      for (const { name } of cluster.nodes) expect(top).to.match(new RegExp(`${name} +\\d+m `));
    };
    await eventually("metrics of all nodes", showsAllNodes);
    await ns.run("wait", "deployment/hungry", "--for=jsonpath={.spec.replicas}=2", WAIT);
    await ns.rollout("deployment/hungry");
    await eventually("kubectl logs", async () =>
      expect(await ns.run("logs", "deployment/hungry")).to.contain("holds 8 MiB"),
    );
  });
}
