import {
  SlurmCluster,
  USER_ACCESS_LABEL,
  USER_LIMITS_NAME,
  USER_UID_ANNOTATION,
  WORKSPACE_OPERATOR_USER,
} from "@cluster-os/api";
import { KubeClient, RESOURCES } from "@cluster-os/kube";
import { KubeMetrics } from "@cluster-os/kube/metrics";
import { describeError, seededRng, silentLogger, Timeouts } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import type { ApiServer } from "@cluster-os/tools/api-server";
import { connectAs, requireKubectlSuccess, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { addPodDefaultsController } from "../src/access/pod-defaults.ts";
import { addLimitsController, LIMIT_RANGES, QUOTAS } from "../src/limits/index.ts";
import { createContext } from "../src/operator.ts";

const NODE = "n-aaaaaaaaaa";
const namespace = "user-ada";
const DEFAULT = { name: USER_LIMITS_NAME, namespace };
const until = (what: string, check: () => Promise<unknown>) =>
  waitFor(check, { what, timeoutMs: 60_000, everyMs: 200 });

type Resources = Readonly<Record<string, { readonly memory?: string }>>;

describe("the default limits of a user's namespace, on a real API server", function () {
  this.timeout(600_000);
  const stopping = new AbortController();
  let api: ApiServer;
  let admin: KubeClient;
  let operator: KubeClient;
  let running: Promise<void> | undefined;

  async function setStatus(object: string, status: object): Promise<void> {
    const patch = `--patch=${JSON.stringify({ status })}`;
    requireKubectlSuccess(
      await api.kubectl(["patch", object, "--subresource=status", "--type=merge", patch]),
    );
  }
  const setMemory = (memory: string) =>
    setStatus(`clusternode/${NODE}`, {
      capabilities: { cpu: 4, memory, gpus: 0, gpuDevices: [], disks: [], links: [] },
    });
  const quotaBecomes = (memory: string) =>
    until(`a quota of ${memory}`, async () =>
      JSON.stringify((await admin.get(QUOTAS, DEFAULT))["spec"]).includes(`"${memory}"`),
    );

  /** Creates a pod with a container and an init container, and returns the memory request and limit that both got. */
  async function admit(resources: Resources): Promise<string> {
    const list = (name: string) => [{ name, image: "web", resources }];
    const pod = await admin.create(RESOURCES.pod, {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: crypto.randomUUID(), namespace },
      spec: { containers: list("web"), initContainers: list("init") },
    });
    const spec = pod["spec"] as Record<"containers" | "initContainers", readonly { resources: Resources }[]>;
    const got = spec.containers[0]?.resources;
    expect(spec.initContainers[0]?.resources).to.deep.equal(got);
    return `${got?.["requests"]?.memory} ${got?.["limits"]?.memory}`;
  }

  before(async function () {
    const started = await startCluster([NODE]);
    if ("missing" in started) {
      console.log(`      skipped: ${started.missing}`);
      return this.skip();
    }
    api = started;
    admin = new KubeClient(await connectAs(api, "admin", "system:masters"));
    operator = new KubeClient(await connectAs(api, WORKSPACE_OPERATOR_USER), { timeouts: new Timeouts(10) });
    const metadata = {
      name: namespace,
      labels: { [USER_ACCESS_LABEL]: "ada" },
      annotations: { [USER_UID_ANNOTATION]: "1500" },
    };
    await admin.create(RESOURCES.namespace, { apiVersion: "v1", kind: "Namespace", metadata });
    const input = {
      apiVersion: "cluster-os.dev/v1alpha1",
      kind: SlurmCluster.kind,
      metadata: { name: "default" },
      spec: {},
    };
    requireKubectlSuccess(await api.kubectl(["create", "-f", "-"], { input }));
    await setMemory("6Gi");
    const context = createContext({
      client: operator,
      metrics: new KubeMetrics(),
      identity: "test",
      listen: { port: 0, host: "127.0.0.1" },
      onLost: () => undefined,
      clock: systemClock,
      rng: seededRng(5),
      logger: silentLogger,
    });
    addLimitsController(context);
    addPodDefaultsController(context);
    running = context.manager.run(stopping.signal);
    await setStatus("slurmcluster/default", { sharing: "Pool" });
  });

  after(async () => {
    stopping.abort();
    await running;
    for (const client of [admin, operator]) client?.[Symbol.dispose]();
    await api?.[Symbol.asyncDispose]();
  });

  it("follow the cluster's size", async () => {
    await quotaBecomes("4Gi");
    await setMemory("24Gi");
    await quotaBecomes("16Gi");
  });

  const burstable = { requests: { memory: "64Mi" }, limits: { memory: "1Gi" } };

  it("make each container request the memory that it may use", async () => {
    await until("the policy", async () => (await admit(burstable)) === "1Gi 1Gi");
    expect(await admit({})).to.equal("512Mi 512Mi");
    expect(await admit({ requests: { memory: "14Gi" } })).to.equal("14Gi 14Gi");
    expect(await admit({ limits: { memory: "32Mi" } })).to.equal("32Mi 32Mi");
  });

  it("are all that the operator may write", async () => {
    for (const metadata of [
      { ...DEFAULT, namespace: "default" },
      { ...DEFAULT, name: "other" },
    ]) {
      const created = operator.create(QUOTAS, { apiVersion: "v1", kind: QUOTAS.kind, metadata });
      expect(await created.then(() => "accepted", describeError)).to.contain("only the default limits");
    }
  });

  it("are removed with Fixed, where pods stay as they were written", async () => {
    await setStatus("slurmcluster/default", { sharing: "Fixed" });
    for (const resource of [QUOTAS, LIMIT_RANGES])
      await until(`no ${resource.kind}`, async () => !(await admin.find(resource, DEFAULT)));
    await until("an unchanged pod", async () => (await admit(burstable)) === "64Mi 1Gi");
  });
});
