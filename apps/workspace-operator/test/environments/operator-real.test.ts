import {
  ClusterConfigurationSpecSchema,
  ENVIRONMENT_RESTORING_ANNOTATION,
  ENVIRONMENT_STORAGE_CLASS,
  ENVIRONMENTS_CONFIG_MAP,
  EnvironmentsDesired,
  NAMESPACE,
  SOFTWARE_ENVIRONMENT_API_VERSION,
  WORKSPACE_OPERATOR_USER,
  type EnvironmentsNodeStatus,
} from "@cluster-os/api";
import { KubeClient } from "@cluster-os/kube";
import { KubeMetrics } from "@cluster-os/kube/metrics";
import { silentLogger, Timeouts, type LogFields, type Logger } from "@cluster-os/std";
import { systemClock, systemRng, waitFor } from "@cluster-os/std/drivers";
import type { ApiServer, KubectlOptions } from "@cluster-os/tools/api-server";
import { asAgent, connectAs, requireKubectlSuccess, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { STORAGE_CLASS } from "../../src/environments/claims.ts";
import { addEnvironmentController } from "../../src/environments/index.ts";
import { createContext } from "../../src/operator.ts";
import { ASSIGNED_PROVISIONER } from "../../src/volumes/objects.ts";
import { FILE, imageOf, V1 } from "./model.ts";

const NODE = "n-aaaaaaaaaa";
const SCIENCE = "softwareenvironment/science";

// The test does what kube-controller-manager and the node's agents would do.
describe("the life of a software environment, with the chart's permissions on a real API server", function () {
  this.timeout(400_000);
  const stopping = new AbortController();
  const logged: string[] = [];
  let api: ApiServer;
  let client: KubeClient | undefined;
  let running: Promise<void> | undefined;
  let skippedMs = 0;

  const get = async (object: string, path: string) =>
    (await api.kubectl(["get", object, `-ojsonpath={${path}}`])).stdout;
  const apply = (input: object) => api.kubectl(["apply", "-f", "-"], { input });
  const resource = (kind: string, name: string, spec?: object) => ({
    apiVersion: SOFTWARE_ENVIRONMENT_API_VERSION,
    kind,
    metadata: { name },
    spec,
  });
  const setStatus = async (object: string, status: object, as: KubectlOptions = {}) =>
    requireKubectlSuccess(
      await api.kubectl(
        ["patch", object, "--subresource=status", "--type=merge", "-p", JSON.stringify({ status })],
        as,
      ),
    );
  const report = (environments: Partial<EnvironmentsNodeStatus>) =>
    setStatus(`clusternode/${NODE}`, { environments }, asAgent(NODE));
  const until = (what: string, check: () => Promise<boolean>) =>
    waitFor(check, { what, timeoutMs: 90_000, everyMs: 300 }).catch((cause: unknown) =>
      expect.fail(`${String(cause)}\n${logged.join("\n")}`),
    );
  const shows = (object: string, path: string, text: string) =>
    until(text, async () => (await get(object, path)).includes(text));

  async function desired(key = "desired\\.json"): Promise<EnvironmentsDesired> {
    const args = ["get", "configmap", ENVIRONMENTS_CONFIG_MAP, "-n", NAMESPACE, `-ojsonpath={.data.${key}}`];
    return EnvironmentsDesired.parse(JSON.parse((await api.kubectl(args, asAgent(NODE))).stdout));
  }

  /** Moves the controller's clock forward until the check passes. */
  const later = (what: string, check: () => Promise<boolean>) =>
    until(what, async () => {
      skippedMs += 100_000;
      await report({ message: `after ${skippedMs} ms` });
      return check();
    });

  before(async function () {
    const started = await startCluster([NODE]);
    if ("missing" in started) {
      console.log(`      skipped: ${started.missing}`);
      return this.skip();
    }
    api = started;
    client = new KubeClient(await connectAs(api, WORKSPACE_OPERATOR_USER), { timeouts: new Timeouts(4) });
    const record = (message: string, fields?: LogFields) =>
      void logged.push(`${message} ${JSON.stringify(fields)}`);
    const logger: Logger = { ...silentLogger, warn: record, error: record, child: () => logger };
    const context = createContext({
      client,
      metrics: new KubeMetrics(),
      identity: "test",
      listen: { port: 0, host: "127.0.0.1" },
      onLost: (error) => record(error.message),
      clock: systemClock,
      rng: systemRng,
      logger,
    });
    const clock = {
      ...systemClock,
      now: () => systemClock.now() + skippedMs,
      wallTime: () => systemClock.wallTime() + skippedMs,
    };
    addEnvironmentController({ ...context, clock });
    running = context.manager.run(stopping.signal);
  });

  after(async () => {
    stopping.abort();
    await running;
    client?.[Symbol.dispose]();
    await api?.[Symbol.asyncDispose]();
  });

  it("rejects invalid resources", async () => {
    for (const [name, spec, message] of [
      ["x", undefined, "set spec.file"],
      ["x", {}, "either file"],
      ["x", { file: "#".repeat(65_537) }, "Too long"],
      ["x", { file: FILE, imports: ["scikit-learn"] }, "Python module"],
      ["x".repeat(64), { file: FILE }, "up to 63"],
    ] as const)
      expect((await apply(resource("SoftwareEnvironment", name, spec))).stderr).to.contain(message);
  });

  it("accepts the same settings as the schema does", async () => {
    for (const [url, isValid] of [
      ["http://ada:secret@example.org", false],
      ["http://example.org/\u00a0", false],
      ["http://[fd00::1]:3128", true],
      ["http://example.org/conda-forge", true],
    ] as const) {
      const spec = {
        // A proxy has no path.
        proxy: { url: url.replace("/conda-forge", "") },
        environments: { mirrors: [{ channel: "conda-forge", url }], defaultChannels: [url] },
      };
      const { isDone, stderr } = await apply(resource("ClusterConfiguration", "cluster", spec));
      expect([isDone, ClusterConfigurationSpecSchema.safeParse(spec).success], stderr).to.deep.equal([
        isValid,
        isValid,
      ]);
    }
  });

  it("assigns the build to a node, and records its failure", async () => {
    requireKubectlSuccess(await apply(resource("SoftwareEnvironment", "science", { file: FILE })));
    await shows(SCIENCE, ".status.message", "Install the package");
    const ready = {
      type: "Ready",
      status: "True",
      reason: "Ready",
      message: "",
      lastTransitionTime: "2026-01-01T00:00:00Z",
    };
    await setStatus(`clusternode/${NODE}`, { conditions: [ready], storage: { mount: { state: "Mounted" } } });
    await report({ images: [] });
    await shows(SCIENCE, ".status.buildNode", NODE);
    const [build] = (await desired()).builds;
    expect(build?.settings.mirrors).to.deep.equal({ "conda-forge": "http://example.org/conda-forge" });
    await report({
      build: { id: build?.id ?? "", state: "Failed", reason: "Unsolvable", message: "└─".repeat(900) },
    });
    await shows("events", "..reason", "Unsolvable");
  });

  it("becomes ready after a retry", async () => {
    requireKubectlSuccess(
      await apply(resource("SoftwareEnvironment", "science", { file: FILE, revision: 1 })),
    );
    await shows(SCIENCE, ".status.buildNode", NODE);
    const id = (await desired()).builds[0]?.id ?? "";
    await report({
      build: { id, state: "Succeeded", image: imageOf(V1) },
      images: [{ id: V1, state: "Mounted" }],
      defaults: { science: V1 },
    });
    await shows(SCIENCE, ".status.stage", "Ready");
    expect((await api.kubectl(["get", "senv"])).stdout).to.match(/science +Ready +1{16} +128Mi +1\/1 +True/);
  });

  it("gives a claim a volume", async () => {
    await shows("storageclasses", "..name", ENVIRONMENT_STORAGE_CLASS);
    const metadata = { name: "science", annotations: { [ASSIGNED_PROVISIONER]: STORAGE_CLASS.provisioner } };
    const spec = {
      storageClassName: ENVIRONMENT_STORAGE_CLASS,
      accessModes: ["ReadOnlyMany"],
      resources: { requests: { storage: "1Gi" } },
    };
    requireKubectlSuccess(await apply({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec }));
    await shows("pv", "..hostPath.path", V1);
  });

  it("is deleted only after the claim and a notebook's pod are gone", async () => {
    const spec = {
      containers: [{ name: "main", image: "notebook" }],
      volumes: [{ name: "all", hostPath: { path: "/opt/cluster-os" } }],
    };
    requireKubectlSuccess(
      await apply({ apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "default" } }),
    );
    requireKubectlSuccess(
      await apply({ apiVersion: "v1", kind: "Pod", metadata: { name: "notebook" }, spec }),
    );
    requireKubectlSuccess(await api.kubectl(["delete", SCIENCE, "--wait=false"]));
    await shows(SCIENCE, ".status.message", "claim default/science");
    const volume = `pv/${await get("pv", "..metadata.name")}`;
    requireKubectlSuccess(
      await api.kubectl(["patch", volume, "--type=merge", '-p={"metadata":{"finalizers":null}}']),
    );
    await setStatus(volume, { phase: "Released" });
    await later("the pod", async () =>
      (await get(SCIENCE, ".status.message")).includes("pod default/notebook"),
    );
    await setStatus("pod/notebook", { phase: "Succeeded" });
    await later("the deletion", async () =>
      (await api.kubectl(["get", SCIENCE])).stderr.includes("NotFound"),
    );
    expect((await desired()).remove.map(({ id }) => id)).to.deep.equal([V1]);
    expect(logged.filter((line) => /forbidden|denied|invalid/i.test(line))).to.deep.equal([]);
  });

  it("adopts a restored version without a build", async () => {
    const [object, id] = ["softwareenvironment/restored", "0123456789abcdef"];
    const metadata = { name: "restored", annotations: { [ENVIRONMENT_RESTORING_ANNOTATION]: "true" } };
    requireKubectlSuccess(await apply({ ...resource("SoftwareEnvironment", "", { file: FILE }), metadata }));
    const ready = { type: "Ready", status: "True", reason: "Ready", message: "", observedGeneration: 1 };
    await setStatus(object, {
      id,
      versions: [{ ...imageOf(id), hasKernel: false, state: "Default" }],
      conditions: [{ ...ready, lastTransitionTime: "2026-01-01T00:00:00Z" }],
    });
    requireKubectlSuccess(await api.kubectl(["annotate", object, `${ENVIRONMENT_RESTORING_ANNOTATION}-`]));
    await shows(object, ".status.prefix", id);
    const { builds, images } = await desired();
    expect(builds.map(({ name }) => name)).to.not.include("restored");
    expect(images.map((image) => image.id)).to.include(id);
  });

  it("builds for a node with another architecture, under a key that older nodes do not read", async () => {
    const capabilities = { architecture: "arm64", cpu: 1, memory: "1Gi", gpus: 0 };
    await setStatus(`clusternode/${NODE}`, { capabilities }, asAgent(NODE));
    const [object, arm] = [
      "softwareenvironment/restored",
      '.status.architectures[?(@.architecture=="arm64")]',
    ];
    await shows(object, `${arm}.buildNode`, NODE);
    const [build] = (await desired("arm64\\.desired\\.json")).builds;
    expect(build?.request?.id).to.equal("0123456789abcdef");
    expect((await desired()).builds).to.deep.equal([]);
    await report({
      build: { id: build?.id ?? "", state: "Failed", reason: "Unsolvable", message: "no mkl" },
    });
    await shows(object, `${arm}.message`, "no mkl");
  });
});
