import { join } from "node:path";
import {
  ClusterNode,
  clusterNodeObject,
  findCondition,
  NAMESPACE,
  placeholderName,
  placeholderObject,
  readPlaceholder,
  readSlurmConfig,
  readSlurmKeys,
  readSlurmLease,
  SLURM_CLUSTER_NAME,
  SLURM_OPERATOR_USER,
  slurmConfigName,
  slurmKeysName,
  slurmLeaseName,
  type ClusterNodeObject,
  type SlurmNodeStatus,
} from "@cluster-os/api";
import { KubeClient, resourceOfDefinition, RESOURCES } from "@cluster-os/kube";
import { KubeMetrics } from "@cluster-os/kube/metrics";
import { seededRng, silentLogger, Timeouts } from "@cluster-os/std";
import { delay, systemClock, waitFor } from "@cluster-os/std/drivers";
import type { ApiServer } from "@cluster-os/tools/api-server";
import { connectAs, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { createOperator } from "../src/operator.ts";
import { PODS, type Pod } from "../src/pool/pods.ts";
import { SLURM_CLUSTER } from "../src/context.ts";

const CLUSTER_NODES = resourceOfDefinition<ClusterNodeObject>(ClusterNode);
const NODES = ["n-a", "n-b", "n-c"];
const within = (what: string) => ({ what, timeoutMs: 60_000, everyMs: 100 });
const inNamespace = (name: string) => ({ name, namespace: NAMESPACE });

describe("slurm-operator with its own RBAC permissions, on a real API server with the chart", function () {
  this.timeout(300_000);
  let api: ApiServer;
  let admin: KubeClient;
  let operator: KubeClient;
  const stopping = new AbortController();
  let running: Promise<void> | undefined;
  /** The operator's write requests, as method and status. */
  const writes: string[] = [];

  before(async function () {
    const started = await startCluster(NODES);
    if ("missing" in started) {
      console.log(`      skipped: ${started.missing}`);
      return this.skip();
    }
    api = started;
    // This user acts for administrators and node-agents.
    const role = ["create", "clusterrolebinding", "admin", "--clusterrole=cluster-admin", "--user=admin"];
    expect((await api.kubectl(role)).isDone).to.equal(true);
    admin = new KubeClient(await connectAs(api, "admin"), { timeoutMs: 60_000 });
    operator = new KubeClient(await connectAs(api, SLURM_OPERATOR_USER), {
      timeouts: new Timeouts(10),
      timeoutMs: 60_000,
      onRequest: ({ method, status }) => void (method !== "GET" && writes.push(`${method} ${status}`)),
    });
    for (const name of NODES) await report(name);
    running = createOperator({
      client: operator,
      metrics: new KubeMetrics(),
      identity: "test",
      listen: { port: 0, host: "127.0.0.1" },
      // A large timeout scale makes leader election renewals rare, so that the test sees the other writes.
      onLost: () => undefined,
      clock: systemClock,
      rng: seededRng(5),
      logger: silentLogger,
    }).run(stopping.signal);
    running.catch(() => undefined);
  });

  after(async () => {
    stopping.abort();
    await running;
    for (const client of [admin, operator]) client?.[Symbol.dispose]();
    await api?.[Symbol.asyncDispose]();
  });

  /**
   * Writes the status that node-agent and clusternode-operator would report. Without `slurm`, cluster-os-slurm is not installed.
   */
  async function report(name: string, slurm?: SlurmNodeStatus): Promise<void> {
    const ready = {
      type: "Ready",
      status: "True",
      reason: "Test",
      message: "",
      lastTransitionTime: "2026-01-01T00:00:00Z",
    } as const;
    const capabilities = { cpu: 4, memory: "8192Mi", gpus: 0 };
    const status = { capabilities, conditions: [ready], ...(slurm && { slurm }) };
    const object = { ...clusterNodeObject(name), spec: undefined, status } as unknown as ClusterNodeObject;
    await admin.apply(CLUSTER_NODES, object, { fieldManager: "test", force: true, subresource: "status" });
  }

  const cluster = () => admin.find(SLURM_CLUSTER, { name: SLURM_CLUSTER_NAME });
  const condition = async (type: string) => findCondition((await cluster())?.status?.conditions, type);
  const lease = async () =>
    readSlurmLease(await admin.find(RESOURCES.lease, inNamespace(slurmLeaseName(SLURM_CLUSTER_NAME))));

  it("reports that no node has cluster-os-slurm, and nominates no controller", async () => {
    await waitFor(async () => (await condition("Ready"))?.reason === "NotInstalled", within("the condition"));
    expect((await condition("Ready"))?.message).to.contain("cluster-os-slurm");
    expect(await lease()).to.equal(undefined);
    const config = await admin.find(RESOURCES.configMap, inNamespace(slurmConfigName(SLURM_CLUSTER_NAME)));
    expect(Object.keys(readSlurmConfig(config)?.nodes ?? {})).to.deep.equal(NODES);
    const keys = await admin.find(RESOURCES.secret, inNamespace(slurmKeysName(SLURM_CLUSTER_NAME)));
    expect(readSlurmKeys(keys)?.current.generation).to.equal(1);
  });

  it("then writes nothing more", async () => {
    // Waits longer than the controller's Lease and its margin, to show that there are no repeated elections.
    await delay(1000);
    const { resourceVersion } = (await cluster())?.metadata ?? {};
    const before = writes.filter((call) => !call.startsWith("PUT")).length;
    await delay(12_000);
    expect(writes.filter((call) => !call.startsWith("PUT")).length).to.equal(before);
    expect((await cluster())?.metadata.resourceVersion).to.equal(resourceVersion);
    expect(await lease()).to.equal(undefined);
  });

  it("nominates a node that has the package, and is never denied a write", async () => {
    await report("n-b", { slurmd: { state: "Stopped" } });
    await waitFor(lease, within("a controller"));
    expect(await lease()).to.deep.include({ epoch: 1, holder: "n-b", replicas: ["n-b"], mayFound: true });
    await waitFor(async () => (await condition("Ready"))?.reason === "Starting", within("the condition"));
    const events = await api.kubectl([
      "get",
      "events.events.k8s.io",
      "-n",
      "default",
      "-o",
      "jsonpath={.items[*].reason}",
    ]);
    expect(events.stdout.split(" ")).to.include.members(["ConfigRendered", "ControllerNominated"]);
    expect(writes.filter((call) => call.endsWith("403"))).to.deep.equal([]);
  });

  it("borrows for an unschedulable pod, and shrinks the placeholder only after the grant", async () => {
    const type = (kind: string) => ({ apiVersion: "v1", kind });
    const setStatus = { subresource: "status" };
    const name = "n-c";
    for (const namespace of [NAMESPACE, "default"])
      await api.kubectl(["create", "serviceaccount", "default", "-n", namespace]);
    await admin.apply(RESOURCES.node, { ...type("Node"), metadata: { name } }, { fieldManager: "test" });
    await admin.patch(RESOURCES.node, { name }, { spec: { taints: null } });
    await admin.patch(
      RESOURCES.node,
      { name },
      { status: { allocatable: { cpu: "4", memory: "6000Mi" } } },
      setStatus,
    );
    const pool = { cpus: 4, memoryMib: 5000, allowanceMib: 1000, loans: [] };
    await report(name, { pool });
    const placeholder = async () =>
      readPlaceholder(await admin.find(PODS, inNamespace(placeholderName(name))));
    const metadata = { name: "large", namespace: "default" };
    const containers = [{ name: "c", image: "none", resources: { requests: { cpu: "2", memory: "3Gi" } } }];
    await admin.create(PODS, { ...type("Pod"), metadata, spec: { containers } });
    const conditions = [{ type: "PodScheduled", status: "False", message: "1 Insufficient memory." }];
    await admin.patch(PODS, metadata, { status: { conditions } }, setStatus);
    const { id, ...loan } = await waitFor(
      async () => (await placeholder())?.ledger.loans[0],
      within("a loan"),
    );
    expect(loan).to.include({ cpus: 2, memoryMib: 3072, comment: "pod default/large" });
    await report(name, { pool: { ...pool, loans: [{ id, granted: false, job: 7, reason: "Resources" }] } });
    const events = async () => (await api.kubectl(["events", "--for=pod/large"])).stdout;
    await waitFor(
      async () => (await events()).includes("job 7 is in the queue (Resources)"),
      within("the event"),
    );
    expect((await placeholder())?.size).to.deep.equal({ milliCpus: 2600, memoryMib: 5000 });
    await report(name, { pool: { ...pool, loans: [{ id, granted: true }] } });
    await waitFor(
      async () => (await placeholder())?.size.memoryMib === 1928,
      within("a smaller placeholder"),
    );
    await report(name);
    await waitFor(async () => !(await placeholder()), within("no placeholder outside the pool"));
  });

  it("may create no other pod, and no other user may have its priority class", async () => {
    const pod = placeholderObject(
      { name: "n-a", uid: "u" },
      { milliCpus: 1, memoryMib: 1 },
      { fullMib: 1, loans: [] },
    );
    const withSpec = (change: object) => ({ ...pod, spec: { ...pod.spec, ...change } });
    const errorOf = (client: KubeClient, one: Pod) => client.create(PODS, one).then(() => "created", String);
    for (const other of [
      { ...pod, metadata: { ...pod.metadata, name: "other" } },
      { ...pod, metadata: { ...pod.metadata, labels: { app: "hub" } } },
      withSpec({ volumes: [{ name: "keys", secret: { secretName: "keys" } }] }),
      withSpec({ hostNetwork: true }),
      withSpec({ containers: [{ name: "c", image: "other" }] }),
    ])
      expect(await errorOf(operator, other)).to.include("only placeholder pods");
    expect(await errorOf(admin, pod)).to.include("reserved for slurm-operator");
  });

  it("lets an administrator apply a SlurmCluster over the default one without a warning", async () => {
    const example = join(import.meta.dirname, "../../../docs/examples/slurmcluster.yaml");
    const { stdout, stderr } = await api.kubectl(["apply", "-f", example]);
    expect({ stdout: stdout.trim(), stderr }).to.deep.equal({
      stdout: "slurmcluster.cluster-os.dev/default configured",
      stderr: "",
    });
  });
});
