import {
  CLUSTER_CONFIGURATION_DEFAULTS,
  clusterConfigurationObject,
  JUPYTER_LABEL,
  NODE_LAN_ANNOTATION,
  OPERATOR_USER,
} from "@cluster-os/api";
import { KubeClient, RESOURCES } from "@cluster-os/kube";
import { KubeMetrics } from "@cluster-os/kube/metrics";
import { seededRng, silentLogger, Timeouts } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import type { ApiServer } from "@cluster-os/tools/api-server";
import { connectAs, requireKubectlSuccess, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { METRICS_SERVER } from "../src/addons/metrics-api.ts";
import { createOperator } from "../src/operator.ts";

const LAN = JSON.stringify({ addresses: ["192.0.2.1"], reservedPorts: {} });
const NODE = {
  apiVersion: "v1",
  kind: "Node",
  metadata: { name: "n1", annotations: { [NODE_LAN_ANNOTATION]: LAN } },
  status: { conditions: [{ type: "Ready", status: "True" }] },
};
const POLICY = {
  apiVersion: "networking.k8s.io/v1",
  kind: "NetworkPolicy",
  metadata: { name: "deny" },
  spec: { podSelector: {} },
};

describe("the add-ons' controllers on a real API server", function () {
  this.timeout(300_000);
  const stopping = new AbortController();
  let api: ApiServer;
  let client: KubeClient;
  let running: Promise<void> | undefined;

  const patch = (object: string, body: object, ...flags: readonly string[]) =>
    api.kubectl(["patch", object, "--type=merge", `--patch=${JSON.stringify(body)}`, ...flags]);
  const configure = async (spec: object) =>
    requireKubectlSuccess(await patch("clusterconfiguration/cluster", { spec }));
  const setStatus = async (object: string, status: object) =>
    requireKubectlSuccess(await patch(object, { status }, "--subresource=status", "-n=kube-system"));
  const prints = (command: string, pattern: RegExp, input?: object) =>
    waitFor(
      async () => {
        const { stdout, stderr } = await api.kubectl(command.split(" "), { input });
        return pattern.test(stderr + stdout);
      },
      { what: `${pattern.source} from kubectl ${command}`, timeoutMs: 90_000, everyMs: 500 },
    );

  before(async function () {
    const started = await startCluster();
    if ("missing" in started) {
      console.log(`      skipped: ${started.missing}`);
      return this.skip();
    }
    api = started;
    requireKubectlSuccess(
      await api.kubectl(["create", "-f-"], {
        input: [NODE, clusterConfigurationObject(CLUSTER_CONFIGURATION_DEFAULTS)],
      }),
    );
    client = new KubeClient(await connectAs(api, OPERATOR_USER), { timeouts: new Timeouts(4) });
    running = createOperator({
      client,
      metrics: new KubeMetrics(),
      identity: "test-1",
      listen: { port: 0, host: "127.0.0.1" },
      onLost: (error) => expect.fail(error.message),
      clock: systemClock,
      rng: seededRng(1),
      logger: silentLogger,
    }).run(stopping.signal);
  });

  after(async () => {
    stopping.abort();
    await running;
    client?.[Symbol.dispose]();
    await api?.[Symbol.asyncDispose]();
  });

  it("gives Services addresses while the setting is on, and protects reserved ports", async () => {
    await configure({ loadBalancers: "Enabled" });
    for (const port of [8080, 22])
      requireKubectlSuccess(
        await api.kubectl(["create", "service", "loadbalancer", `s${port}`, `--tcp=${port}`]),
      );
    await prints("get service s8080", /192\.0\.2\.1/);
    await prints("events --for=service/s22", /Warning +PortReserved .*SSH/);
    expect((await patch("service/s8080", { spec: { ports: [{ port: 22 }] } })).stderr).to.contain(
      "reserved for SSH",
    );
    requireKubectlSuccess(await patch("service/s8080", { spec: { ports: [{ port: 8081 }] } }));
    await prints("get service s8080 -o=jsonpath={.status..port}", /^8081$/);
    await configure({ loadBalancers: null });
    await prints("get service s8080 -o=jsonpath={.status}", /^{"loadBalancer":{}}$/);
  });

  it("registers the metrics API only while its server is ready", async () => {
    const get = "get apiservice v1beta1.metrics.k8s.io";
    await setStatus("deployment/cluster-os-metrics-server", { replicas: 1, readyReplicas: 1 });
    await prints(get, /kube-system\/cluster-os-metrics-server/);
    await setStatus("deployment/cluster-os-metrics-server", { readyReplicas: 0 });
    await prints(get, /\(NotFound\)/);
  });

  it("starts metrics-server once the hub is ready, and cannot change its pods", async () => {
    const server = "deployment/cluster-os-metrics-server";
    const get = `get ${server} -n=kube-system -o=jsonpath=paused={.spec.paused}`;
    const jupyter = { ...NODE, metadata: { name: "jupyter", labels: { [JUPYTER_LABEL]: "installed" } } };
    requireKubectlSuccess(await api.kubectl(["create", "-f-"], { input: jupyter }));
    requireKubectlSuccess(await patch(server, { spec: { paused: true } }, "-n=kube-system"));
    requireKubectlSuccess(await api.kubectl(["create", "namespace", "jupyterhub"]));
    requireKubectlSuccess(await api.kubectl(["create", "deployment", "hub", "--image=hub", "-n=jupyterhub"]));
    await prints(get, /^paused=true$/);
    const ready = { status: { replicas: 1, readyReplicas: 1 } };
    requireKubectlSuccess(await patch("deployment/hub", ready, "--subresource=status", "-n=jupyterhub"));
    await prints(get, /^paused=$/);
    const change = { spec: { template: { spec: { serviceAccountName: "default" } } } };
    const outcome = await client
      .patch(RESOURCES.deployment, METRICS_SERVER, change)
      .then(() => "accepted", String);
    expect(outcome).to.contain("may not change the pods");
    requireKubectlSuccess(await api.kubectl(["delete", "node", "jupyter"]));
  });

  it("runs a second replica of each operator only while there is a second node", async () => {
    const get = "get deployments -n=cluster-os -o=jsonpath={.items[*].spec.replicas}";
    await prints(get, /^1 1 1$/);
    requireKubectlSuccess(
      await patch("deployment/slurm-operator", { spec: { replicas: 0 } }, "-n=cluster-os"),
    );
    const input = ["n2", "n3"].map((name) => ({ ...NODE, metadata: { name } }));
    requireKubectlSuccess(await api.kubectl(["create", "-f-"], { input }));
    await prints(get, /^2 0 2$/);
    requireKubectlSuccess(await api.kubectl(["delete", "nodes", "n2", "n3"]));
    await prints(get, /^1 0 1$/);
  });

  it("warns about a NetworkPolicy until every node enforces it", async () => {
    const create = "create --dry-run=server -f-";
    await prints(create, /Warning: .*kubectl patch clusterconfiguration/, POLICY);
    await configure({ networkPolicies: "Enabled" });
    await prints(create, /Warning: .*only 0 of 1 nodes/, POLICY);
    await setStatus("daemonset/cluster-os-network-policy", { numberAvailable: 1 });
    await prints(create, /^networkpolicy.* created/, POLICY);
  });
});
