import {
  clusterUserObject,
  DIRECTORIES_CONFIG_MAP,
  DIRECTORIES_KEY,
  DirectoriesSpec,
  NAMESPACE,
  SHARED_FILESYSTEM_API_VERSION,
  WORKSPACE_OPERATOR_USER,
} from "@cluster-os/api";
import { KubeClient, type ConfigMap } from "@cluster-os/kube";
import { KubeMetrics } from "@cluster-os/kube/metrics";
import { silentLogger, Timeouts, type LogFields, type Logger } from "@cluster-os/std";
import { systemClock, systemRng, waitFor } from "@cluster-os/std/drivers";
import type { ApiServer } from "@cluster-os/tools/api-server";
import { connectAs, requireKubectlSuccess, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { createContext } from "../../src/operator.ts";
import { addVolumeControllers } from "../../src/volumes/index.ts";
import { PROVISIONER, type Volume } from "../../src/volumes/objects.ts";

const NODE = "n-aaaaaaaaaa";
const GIB = 2 ** 30;

// The test does what kube-controller-manager, the kubelet and the node's agents would do.
describe("the life of a volume, with the chart's permissions on a real API server", function () {
  this.timeout(400_000);
  const stopping = new AbortController();
  const logged: string[] = [];
  let api: ApiServer;
  let client: KubeClient | undefined;
  let running: Promise<void> | undefined;
  let name: string;

  const kubectl = async (...args: string[]) => (await api.kubectl(args)).stdout;
  const create = async (input: object) =>
    void requireKubectlSuccess(await api.kubectl(["create", "-f", "-"], { input }));
  const patch = async (object: string, body: object) =>
    void requireKubectlSuccess(
      await api.kubectl([
        "patch",
        object,
        "--type=merge",
        "-p",
        JSON.stringify(body),
        ...("status" in body ? ["--subresource=status"] : []),
      ]),
    );
  const report = (storage: object) =>
    patch(`clusternode/${NODE}`, { status: { storage: { mount: { state: "Mounted" }, ...storage } } });
  const reportDirectories = (more: object) =>
    report({ directories: { observedAt: new Date().toISOString(), hasUserFiles: false, ...more } });
  const until = (what: string, check: () => Promise<boolean>) =>
    waitFor(check, { what, timeoutMs: 90_000, everyMs: 500 }).catch((cause: unknown) =>
      expect.fail(`${String(cause)}\n${logged.join("\n")}`),
    );
  const untilListed = (what: string, check: (spec: DirectoriesSpec) => boolean) =>
    until(what, async () => {
      const { data } = JSON.parse(
        await kubectl("get", "configmap", DIRECTORIES_CONFIG_MAP, "-n", NAMESPACE, "-ojson"),
      ) as ConfigMap;
      return check(DirectoriesSpec.parse(JSON.parse(data?.[DIRECTORIES_KEY] ?? "")));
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
    addVolumeControllers(context);
    running = context.manager.run(stopping.signal);
    await create({
      apiVersion: SHARED_FILESYSTEM_API_VERSION,
      kind: "SharedFilesystem",
      metadata: { name: "default" },
      spec: { defaultHomeQuota: "2Gi" },
    });
  });

  after(async () => {
    stopping.abort();
    await running;
    client?.[Symbol.dispose]();
    await api?.[Symbol.asyncDispose]();
  });

  it("lists a user's home with the default quota", async () => {
    await create(clusterUserObject("ann", {}));
    await patch("clusteruser/ann", { status: { uid: 10_000 } });
    await untilListed("the home", ({ homes }) => homes[0]?.uid === 10_000 && homes[0].quotaBytes === 2 * GIB);
  });

  it("creates a volume for a claim without a class, once its directory exists", async () => {
    await until("the class", async () =>
      (await kubectl("get", "storageclass")).includes("cluster-os (default)"),
    );
    await create({
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: "data", annotations: { "volume.kubernetes.io/storage-provisioner": PROVISIONER } },
      spec: { accessModes: ["ReadWriteMany"], resources: { requests: { storage: "1Gi" } } },
    });
    name = `pvc-${await kubectl("get", "pvc/data", "-ojsonpath={.metadata.uid}")}`;
    await untilListed("the directory", ({ volumes }) => volumes[0]?.name === name);
    await until("the event", async () => (await kubectl("get", "events")).includes("WaitingForStorage"));
    expect(await kubectl("get", "pv", "-oname")).to.equal("");
    await reportDirectories({ volumes: [{ name, usedBytes: 0, quotaBytes: GIB }] });
    await until("the volume", async () => (await kubectl("get", "pv", "-oname")) !== "");
    const { spec } = JSON.parse(await kubectl("get", "pv", name, "-ojson")) as Volume;
    expect(spec).to.deep.include({
      accessModes: ["ReadWriteMany"],
      hostPath: { path: `/srv/cluster-os/volumes/${name}`, type: "Directory" },
    });
  });

  it("expands the volume and the claim", async () => {
    await patch("pvc/data", { spec: { volumeName: name } });
    await patch("pvc/data", { status: { phase: "Bound", capacity: { storage: "1Gi" } } });
    await patch("pvc/data", { spec: { resources: { requests: { storage: "3Gi" } } } });
    await untilListed("the quota", ({ volumes }) => volumes[0]?.quotaBytes === 3 * GIB);
    await reportDirectories({ volumes: [{ name, usedBytes: 0, quotaBytes: 3 * GIB }] });
    await until(
      "the size",
      async () => (await kubectl("get", "pvc/data", "-ojsonpath={.status.capacity.storage}")) === "3Gi",
    );
  });

  it("deletes the pod that uses it after a remount", async () => {
    await api.kubectl(["create", "serviceaccount", "default"]);
    const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
    const spec = {
      nodeName: NODE,
      terminationGracePeriodSeconds: 0,
      containers: [{ name: "main", image: "none" }],
      volumes,
    };
    await create({ apiVersion: "v1", kind: "Pod", metadata: { name: "web" }, spec });
    const container = {
      name: "main",
      image: "none",
      imageID: "",
      ready: true,
      restartCount: 0,
      state: { running: { startedAt: "2026-01-01T00:00:00Z" } },
    };
    await patch("pod/web", { status: { containerStatuses: [container] } });
    await report({ home: { state: "Shared", remountedAt: "2026-01-01T00:01:00Z" } });
    await until("the deletion", async () =>
      (await api.kubectl(["get", "pod/web"])).stderr.includes("NotFound"),
    );
  });

  it("deletes the directory of a released volume, and then the volume", async () => {
    await kubectl("delete", "pvc/data", "--wait=false");
    await patch("pvc/data", { metadata: { finalizers: null } });
    await patch(`pv/${name}`, { status: { phase: "Released" } });
    await untilListed(
      "the request",
      ({ volumes, removeVolumes }) => volumes.length === 0 && removeVolumes[0] === name,
    );
    expect(await kubectl("get", "pv", name, "-ojsonpath={.metadata.deletionTimestamp}")).to.equal("");
    await reportDirectories({ volumes: [], removedVolumes: [name] });
    await until(
      "the finalizer",
      async () =>
        (await kubectl("get", "pv", name, "-ojsonpath={.metadata.finalizers[*]}")) ===
        "kubernetes.io/pv-protection",
    );
  });
});
