/** The kinds of manifests in Kubernetes' tutorials, applied from the laptop. */
import { join } from "node:path";
import { POLICIES_ENFORCED_CONDITION } from "@cluster-os/api";
import { expect } from "chai";
import { LaptopKubectl } from "../../support/laptop-kubectl.ts";
import { endLab, eventually, MINUTE_MS } from "../../support/scenario.ts";
import { uniqueName } from "../../support/users.ts";
import { StorageCluster } from "../storage/cluster.ts";

const HUB_CHART = join(import.meta.dirname, "../../../infra/charts/jupyterhub");
const PORT = 8091;
const SERVER = {
  name: "probe",
  image: "registry.local/cluster-os/probe:1",
  args: ["serve"],
  resources: { requests: { memory: "1Mi" } },
};
const ADMIT_ONE_LABEL = {
  apiVersion: "networking.k8s.io/v1",
  kind: "NetworkPolicy",
  metadata: { name: "access" },
  spec: {
    podSelector: { matchLabels: { app: "guarded" } },
    ingress: [{ from: [{ podSelector: { matchLabels: { access: "true" } } }] }],
  },
};

function workload(kind: string, name: string, container: object = {}, spec: object = {}): object {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ ...SERVER, ...container }] } };
  return {
    apiVersion: "apps/v1",
    kind,
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template, ...spec },
  };
}

describe("manifests from the Kubernetes tutorials", function () {
  this.timeout(5 * MINUTE_MS);
  const cluster = new StorageCluster();
  const namespace = uniqueName("tutorial");
  let client: LaptopKubectl;
  let nodes: readonly string[];

  const run = (...args: readonly string[]) => client.run(args);
  const read = (object: string, path: string, ...more: readonly string[]) =>
    run("get", object, `-o=jsonpath={${path}}`, ...more);
  const patch = (object: string, spec: object) =>
    run("patch", object, "--type=merge", `--patch=${JSON.stringify({ spec })}`);
  const rollout = (object: string) => run("rollout", "status", object, "--timeout=120s");
  const curl = (address: string) =>
    cluster.lab.laptop().exec(["curl", "-sS", "-m3", `http://${address}:${PORT}/`]);
  const expose = (name: string, port: number) =>
    run(
      "expose",
      "deployment/web",
      "--type=LoadBalancer",
      `--name=${name}`,
      `--port=${port}`,
      "--target-port=8080",
    );
  const enforcement = (status: string) =>
    run(
      "wait",
      "clusterconfiguration/cluster",
      `--for=condition=${POLICIES_ENFORCED_CONDITION}=${status}`,
      "--timeout=100s",
    );

  /** Returns the address and port of its server. */
  async function startPod(name: string, node: number, labels: object = {}): Promise<string> {
    await client.apply({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name, labels },
      spec: { nodeName: nodes[node], containers: [SERVER] },
    });
    await run("wait", `pod/${name}`, "--for=condition=Ready", "--timeout=100s");
    return `${await read(`pod/${name}`, ".status.podIP")}:8080`;
  }
  async function request(pod: string, target: string): Promise<string> {
    const { stdout, stderr } = await client.exec(["exec", pod, "--", "/probe", "get", `http://${target}/`]);
    return stdout + stderr;
  }
  const reaches = (pod: string, target: string, answer = "answers") =>
    eventually(`${pod} reaches ${target}`, async () => expect(await request(pod, target)).to.contain(answer));
  const isBlocked = (pod: string, target: string) =>
    eventually(`${pod} cannot reach ${target}`, async () =>
      expect(await request(pod, target)).to.match(/^Get .*(connection refused|deadline exceeded)/),
    );

  before(async function () {
    this.timeout(20 * MINUTE_MS);
    await cluster.boot();
    await cluster.becomeHealthy();
    client = await LaptopKubectl.forNewUser(cluster.lab, { admin: true });
    await run("create", "namespace", namespace);
    await run("config", "set-context", "--current", `--namespace=${namespace}`);
    nodes = (await read("nodes", ".items[*].metadata.name")).split(" ");
    await client.apply(workload("Deployment", "web"));
    await rollout("deployment/web");
  });
  after(async () => {
    await client?.run(["delete", "namespace", namespace, "--wait=false"]);
    await client?.remove();
  });
  after(endLab);

  it("a StatefulSet's data follows its pod to another node", async () => {
    const claim = {
      metadata: { name: "data" },
      spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Mi" } } },
    };
    const volumeMounts = [{ name: "data", mountPath: "/data" }];
    await client.apply(workload("StatefulSet", "db", { volumeMounts }, { volumeClaimTemplates: [claim] }));
    await rollout("statefulset/db");
    await run("exec", "db-0", "--", "/probe", "write", "/data/note", "hello");
    const first = await read("pod/db-0", ".spec.nodeName");
    const other = nodes.find((node) => node !== first);
    await patch("statefulset/db", {
      template: { spec: { nodeSelector: { "kubernetes.io/hostname": other } } },
    });
    await rollout("statefulset/db");
    expect(await read("pod/db-0", ".spec.nodeName")).to.equal(other);
    expect(await run("exec", "db-0", "--", "/probe", "read", "/data/note")).to.equal("hello");
  });

  it("a LoadBalancer Service answers on every node's LAN address until it is deleted", async () => {
    await expose("web", PORT);
    const answersOn = (count: number) =>
      eventually(`${count} addresses answer`, async () => {
        const addresses = (await read("service/web", ".status.loadBalancer.ingress[*].ip")).split(" ");
        expect(addresses).to.have.length(count);
        for (const address of addresses) expect((await curl(address)).stdout, address).to.match(/^web-/);
      });
    await answersOn(nodes.length);
    await patch("service/web", { externalTrafficPolicy: "Local" });
    await answersOn(1);
    await run("delete", "service/web");
    await eventually("the port is closed", async () => {
      for (const machine of cluster.machines)
        expect(await machine.run(["nft", "list", "table", "inet", "cluster_os"])).not.to.contain(
          `proto-dst ${PORT}`,
        );
    });
  });

  it("a LoadBalancer Service does not get SSH's port, and an event says so", async () => {
    await expose("ssh", 22);
    await eventually("the event", async () =>
      expect(await run("events", "--for=service/ssh")).to.contain("22/tcp is reserved for SSH"),
    );
    expect(await read("service/ssh", ".status.loadBalancer.ingress")).to.equal("");
  });

  it("a NetworkPolicy admits only pods with the label, on the same node and from another", async () => {
    await enforcement("True");
    const [target] = await Promise.all([
      startPod("guarded", 0, { app: "guarded" }),
      startPod("near", 0),
      startPod("far", 1),
    ]);
    expect(await client.exec(["apply", "-f-"], { input: JSON.stringify(ADMIT_ONE_LABEL) })).to.include({
      stderr: "",
    });
    for (const pod of ["near", "far"]) {
      await isBlocked(pod, target);
      await run("label", "pod", pod, "access=true");
      await reaches(pod, target);
    }
  });

  it("a NetworkPolicy's egress rules do not widen its ingress rules", async () => {
    const labels = { app: "pair" };
    const [target] = await Promise.all([startPod("left", 1, labels), startPod("right", 2, labels)]);
    await reaches("right", target);
    // Kubernetes accepts leading zeros, and ipset does not.
    const ingress = [{ from: [{ ipBlock: { cidr: "192.0.2.099/32" } }] }];
    const spec = {
      podSelector: { matchLabels: labels },
      policyTypes: ["Ingress", "Egress"],
      ingress,
      egress: [{}],
    };
    await client.apply({ ...ADMIT_ONE_LABEL, metadata: { name: "pair" }, spec });
    await isBlocked("right", target);
  });

  it("the NetworkPolicy of notebooks blocks other notebooks and the control plane", async () => {
    const notebook = { component: "singleuser-server" };
    const [other] = await Promise.all([
      startPod("bob", 1, notebook),
      startPod("ada", 2, notebook),
      startPod("proxy", 0, { component: "proxy" }),
    ]);
    const internal = [
      `${await read("pod/ada", ".status.hostIP")}:10250`,
      `${await read("pod/bob", ".status.hostIP")}:6443`,
    ];
    for (const target of internal) await reaches("ada", target, "HTTPS server");
    const values = ["hub.image.tag=1", "proxy.chp.image.tag=1"];
    for (const name of ["mesh", "pods"])
      values.push(
        `clusterOs.networks.${name}=${await read("configmap/address-plan", `.data.${name}`, "-n=cluster-os")}`,
      );
    await client.apply(
      await client.helm([
        "template",
        HUB_CHART,
        "--show-only=templates/network-policy.yaml",
        `--set-string=${values.join()}`,
      ]),
    );
    for (const target of [other, ...internal]) await isBlocked("ada", target);
    await reaches("proxy", other);
    await run("exec", "ada", "--", "/probe", "dns", "kubernetes.default");
  });

  it("kubectl top shows every node, and an autoscaler adds a pod", async () => {
    await client.apply(workload("Deployment", "hungry", { args: ["fill", "8"] }));
    await run("autoscale", "deployment/hungry", "--min=1", "--max=2", "--memory=50%");
    await eventually(
      "metrics of all nodes",
      async () => {
        const top = await run("top", "nodes");
        for (const node of nodes) expect(top).to.match(new RegExp(`${node} +\\d+m `));
      },
      2 * MINUTE_MS,
    );
    await run("wait", "deployment/hungry", "--for=jsonpath={.spec.replicas}=2", "--timeout=120s");
    expect(await run("logs", "deployment/hungry")).to.contain("holds 8 MiB");
  });

  describe("disruptive: with an add-on turned off", () => {
    const scale = (replicas: number) =>
      run("scale", "-n=kube-system", "deployment/cluster-os-metrics-server", `--replicas=${replicas}`);
    after(async () => {
      await scale(1);
      await patch("clusterconfiguration/cluster", { networkPolicies: "Enabled" });
    });

    it("namespaces can be deleted without metrics-server", async () => {
      await scale(0);
      await run("wait", "--for=delete", "apiservice/v1beta1.metrics.k8s.io", "--timeout=60s");
      await run("create", "namespace", `${namespace}-2`);
      await run("delete", "namespace", `${namespace}-2`, "--timeout=60s");
    });

    it("policies stop applying, and kubectl warns", async () => {
      const [target] = await Promise.all([
        startPod("guarded", 0, { app: "guarded" }),
        startPod("stranger", 1),
      ]);
      await client.apply(ADMIT_ONE_LABEL);
      await isBlocked("stranger", target);
      await patch("clusterconfiguration/cluster", { networkPolicies: "Disabled" });
      await enforcement("False");
      await reaches("stranger", target);
      const input = JSON.stringify({ ...ADMIT_ONE_LABEL, metadata: { name: "another" } });
      expect((await client.exec(["apply", "-f-"], { input })).stderr).to.match(/Warning: .*does not enforce/);
    });
  });
});
