import { mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  ClusterNode,
  clusterNodeObject,
  LOAN_GATE,
  loanGatePolicy,
  NAMESPACE,
  placeholderName,
  readPlaceholder,
  SLURM_CLUSTER_NAME,
  SLURM_OPERATOR_USER,
  WORKSPACE_OPERATOR_USER,
  type ClusterNodeObject,
} from "@cluster-os/api";
import { KubeClient, resourceOfDefinition, RESOURCES } from "@cluster-os/kube";
import { KubeMetrics } from "@cluster-os/kube/metrics";
import { seededRng, silentLogger, Timeouts } from "@cluster-os/std";
import { delay, systemClock, waitFor } from "@cluster-os/std/drivers";
import { findHyperkube, type ApiServer } from "@cluster-os/tools/api-server";
import { connectAs, requireKubectlSuccess, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { execa } from "execa";
import { createOperator } from "../src/operator.ts";
import { PODS, type Pod } from "../src/pool/pods.ts";

const NODE = "n-a";
const POOL = { cpus: 4, memoryMib: 5000, allowanceMib: 1000 };
const PLACEHOLDER = { name: placeholderName(NODE), namespace: NAMESPACE };
const STATUS = { subresource: "status" };
const until = <T>(what: string, check: () => Promise<T>) =>
  waitFor(check, { what, timeoutMs: 90_000, everyMs: 200 });

function podOf(name: string, memory: string, spec: object = {}, namespace = "default"): Pod {
  const containers = [{ name: "c", image: "none", resources: { requests: { memory } } }];
  return { apiVersion: "v1", kind: "Pod", metadata: { name, namespace }, spec: { containers, ...spec } };
}

describe("pods with a priority, with the real API server and scheduler", function () {
  this.timeout(300_000);
  const stopping = new AbortController();
  const running: Promise<unknown>[] = [];
  let directory: string | undefined;
  let api: ApiServer;
  let admin: KubeClient;
  let operator: KubeClient;

  const kubectl = async (command: string) => requireKubectlSuccess(await api.kubectl(command.split(" ")));
  const find = (name: string) => admin.find(PODS, { name, namespace: "default" });
  const isBound = async (name: string) => (await find(name))?.spec?.nodeName === NODE;
  const isEvicted = async (name: string) => (await find(name))?.metadata.deletionTimestamp !== undefined;

  async function gatesOf(spec: object, namespace?: string): Promise<string> {
    const args = ["create", "--dry-run=server", "-f-", "-o=jsonpath={.spec.schedulingGates[*].name}"];
    const result = await api.kubectl(args, { input: podOf("trial", "1Mi", spec, namespace) });
    requireKubectlSuccess(result);
    return result.stdout;
  }

  /** One step of the node's kubelet and of its node-agent, which grants every loan that fits. */
  async function runNode(): Promise<void> {
    const pod = await admin.find(PODS, PLACEHOLDER);
    let freeMib = POOL.memoryMib;
    const loans = (readPlaceholder(pod)?.ledger.loans ?? []).map(({ id, memoryMib }) => {
      const granted = memoryMib <= freeMib;
      if (granted) freeMib -= memoryMib;
      return { id, granted };
    });
    const slurm = { pool: { ...POOL, free: { cpus: 4, memoryMib: freeMib }, loans } };
    const status = { capabilities: { cpu: 4, memory: "8192Mi", gpus: 0 }, slurm };
    const object = { ...clusterNodeObject(NODE), spec: undefined, status } as unknown as ClusterNodeObject;
    await admin.apply(resourceOfDefinition<ClusterNodeObject>(ClusterNode), object, {
      fieldManager: "test",
      ...STATUS,
    });
    const containerStatuses = pod?.spec?.containers?.map(({ name, resources }) => ({ name, resources }));
    if (pod) await admin.patch(PODS, PLACEHOLDER, { status: { containerStatuses } }, STATUS);
  }

  const untilBound = (name: string) => until(`a node for ${name}`, () => runNode().then(() => isBound(name)));

  before(async function () {
    const [found, started] = [await findHyperkube(), await startCluster([NODE])];
    if ("missing" in started || "missing" in found) {
      console.log("      skipped: Kubernetes is not built");
      return this.skip();
    }
    api = started;
    await kubectl("create clusterrolebinding admin --clusterrole=cluster-admin --user=admin");
    await kubectl("create priorityclass high --value=1000");
    await kubectl("create priorityclass patient --value=1000 --preemption-policy=Never");
    await kubectl("create namespace jupyterhub");
    for (const input of loanGatePolicy())
      requireKubectlSuccess(
        await api.kubectl(["apply", "--server-side", "-f-"], { input, user: WORKSPACE_OPERATOR_USER }),
      );
    admin = new KubeClient(await connectAs(api, "admin"), { timeoutMs: 60_000 });
    operator = new KubeClient(await connectAs(api, SLURM_OPERATOR_USER), {
      timeouts: new Timeouts(2),
      timeoutMs: 60_000,
    });
    await admin.create(RESOURCES.node, { apiVersion: "v1", kind: "Node", metadata: { name: NODE } });
    await admin.patch(RESOURCES.node, { name: NODE }, { spec: { taints: null } });
    const allocatable = { cpu: "4", memory: "6000Mi", pods: "110" };
    await admin.patch(RESOURCES.node, { name: NODE }, { status: { allocatable } }, STATUS);
    directory = await mkdtemp(join(tmpdir(), "scheduler-"));
    const scheduler = join(directory, "kube-scheduler");
    await symlink(found.path, scheduler);
    const args = [`--kubeconfig=${api.kubeconfig}`, "--secure-port=0", "--leader-elect=false"];
    running.push(execa(scheduler, args, { stdio: "ignore", reject: false, cancelSignal: stopping.signal }));
  });

  after(async () => {
    stopping.abort();
    await Promise.allSettled(running);
    for (const client of [admin, operator]) client?.[Symbol.dispose]();
    await api?.[Symbol.asyncDispose]();
    if (directory !== undefined) await rm(directory, { recursive: true });
  });

  it("get no gate until slurm-operator has announced that it removes them", async () => {
    expect(await gatesOf({ priorityClassName: "high" })).to.equal("");
    const manager = createOperator({
      client: operator,
      metrics: new KubeMetrics(),
      identity: "test",
      listen: { port: 0, host: "127.0.0.1" },
      onLost: () => undefined,
      clock: systemClock,
      rng: seededRng(5),
      logger: silentLogger,
    });
    running.push(manager.run(stopping.signal).catch(() => undefined));
    await runNode();
    await until("the gate", async () => (await gatesOf({ priorityClassName: "high" })) === LOAN_GATE);
  });

  it("get it only if they can preempt, and are not the cluster's own", async () => {
    const system = { priorityClassName: "system-node-critical" };
    const high = { priorityClassName: "high" };
    expect(await gatesOf(system)).to.equal(LOAN_GATE);
    expect(await gatesOf({ ...high, schedulingGates: [{ name: "a" }] })).to.equal(`a ${LOAN_GATE}`);
    expect(await gatesOf({ ...high, schedulingGates: [{ name: LOAN_GATE }] })).to.equal(LOAN_GATE);
    for (const spec of [{}, { priorityClassName: "patient" }, { ...high, nodeName: NODE }])
      expect(await gatesOf(spec), JSON.stringify(spec)).to.equal("");
    for (const namespace of ["kube-system", NAMESPACE, "jupyterhub"])
      expect(await gatesOf(system, namespace), namespace).to.equal("");
  });

  it("evict nothing while the pool has room", async () => {
    await until("the placeholder", () => admin.find(PODS, PLACEHOLDER));
    await admin.create(PODS, podOf("notebook", "2000Mi"));
    await untilBound("notebook");
    const names = ["first", "second", "third"];
    for (const name of names) await admin.create(PODS, podOf(name, "900Mi", { priorityClassName: "high" }));
    for (const name of names) await untilBound(name);
    expect(await isEvicted("notebook")).to.equal(false);
  });

  it("reach the scheduler if no node is large enough", async () => {
    await admin.create(PODS, podOf("huge", "100Gi", { priorityClassName: "high" }));
    await until("the scheduler's verdict", async () =>
      (await find("huge"))?.status?.conditions?.some(({ reason }) => reason === "Unschedulable"),
    );
  });

  it("preempt if the pool is full", async () => {
    await admin.create(PODS, podOf("urgent", "2000Mi", { priorityClassName: "high" }));
    await until("the eviction", () => runNode().then(() => isEvicted("notebook")));
  });

  it("keep another controller's gate, and slurm-operator can change nothing but its own", async () => {
    const create = (name: string, ...gates: string[]) =>
      admin.create(PODS, podOf(name, "2000Mi", { schedulingGates: gates.map((one) => ({ name: one })) }));
    const errorOf = ({ metadata }: Pod, patch: object) =>
      operator.patch(PODS, metadata, patch).then(() => "patched", String);
    const [foreign, own] = [await create("foreign", "a", LOAN_GATE), await create("own", LOAN_GATE)];
    const spec = { schedulingGates: null };
    expect(await errorOf(foreign, { spec })).to.include("only placeholder pods");
    for (const patch of [
      { spec, metadata: { labels: { app: "hub" } } },
      { spec: { ...spec, containers: [{ ...own.spec?.containers?.[0], image: "other" }] } },
    ])
      expect(await errorOf(own, patch)).to.include("only placeholder pods");
    await delay(1000);
    expect((await find("foreign"))?.spec?.schedulingGates).to.have.length(2);
  });

  it("get no gate with a fixed split", async () => {
    await kubectl(`patch slurmcluster ${SLURM_CLUSTER_NAME} --type=merge -p={"spec":{"sharing":"Fixed"}}`);
    await until("no gate", async () => (await gatesOf({ priorityClassName: "high" })) === "");
  });
});
