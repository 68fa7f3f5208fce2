import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  clusterUserObject,
  findCondition,
  JUPYTERHUB_API_VERSION,
  JUPYTERHUB_HUB_USER,
  JUPYTERHUB_NAMESPACE as namespace,
  JUPYTERHUB_OPERATOR_USER,
  JUPYTERHUB_REDEPLOY_ANNOTATION,
  JupyterHubSpec,
} from "@cluster-os/api";
import { KubeClient, RESOURCES, type Resource } from "@cluster-os/kube";
import { KubeMetrics } from "@cluster-os/kube/metrics";
import { silentLogger, Timeouts, type LogFields, type Logger } from "@cluster-os/std";
import { delay, systemClock, systemRng, waitFor } from "@cluster-os/std/drivers";
import type { ApiServer } from "@cluster-os/tools/api-server";
import { connectAs, requireKubectlSuccess, startCluster } from "@cluster-os/tools/cluster";
import { helm } from "@cluster-os/tools/helm";
import type { V1Deployment } from "@kubernetes/client-node";
import { expect } from "chai";
import { addDefaultController } from "../src/default-hub.ts";
import { HubApi } from "../src/hub/api.ts";
import { connectByKubeconfig } from "../src/kubeconfig.ts";
import { addUidController } from "../src/notebook-uids.ts";
import { JUPYTER_HUBS } from "../src/objects.ts";
import { createContext } from "../src/operator.ts";
import { PODS } from "../src/pods.ts";
import { Helm } from "../src/release/helm.ts";
import { readInstallation } from "../src/release/installation.ts";
import { historyOf } from "../src/release/plan.ts";
import { addReleaseController } from "../src/release/reconciler.ts";
import { CHART, IMAGES, notebookPod } from "./support.ts";

const NODE = "n-aaaaaaaaaa";
const HUB = { name: "default" };
const REPLICA_SETS: Resource = { ...RESOURCES.deployment, kind: "ReplicaSet", plural: "replicasets" };

describe("the release, with helm and a real API server", function () {
  this.timeout(600_000);
  const logged: string[] = [];
  const ending = new AbortController();
  let api: ApiServer;
  let admin: KubeClient;
  let directory: string | undefined;
  let rollouts: Promise<void> | undefined;
  let stopOperator = (): Promise<void> => Promise.resolve();

  async function startOperator(timeoutMs = 240_000): Promise<void> {
    const kubeconfig = join(directory ?? "", "kubeconfig");
    const client = new KubeClient(await connectByKubeconfig(kubeconfig), { timeouts: new Timeouts(4) });
    const record = (message: string, fields?: LogFields) =>
      void logged.push(`${message} ${JSON.stringify(fields)}`);
    const logger: Logger = { ...silentLogger, warn: record, error: record, child: () => logger };
    const context = createContext({
      client,
      metrics: new KubeMetrics(),
      identity: crypto.randomUUID(),
      listen: { port: 0, host: "127.0.0.1" },
      onLost: (error) => record(error.message),
      clock: systemClock,
      rng: systemRng,
      logger,
    });
    const installation = await readInstallation({
      NOTEBOOK_IMAGE: IMAGES.notebookImage,
      OPERATOR_IMAGE: IMAGES.operatorImage,
      HELM: await helm(),
      CHART,
    });
    addDefaultController(context);
    addUidController(context);
    addReleaseController(context, {
      installation,
      helm: new Helm(installation, kubeconfig),
      // No hub runs here. This server responds with an error.
      hub: new HubApi(context, api.url.replace("https:", "http:")),
      pods: context.watch(PODS, { selection: { namespace } }),
      timeoutMs,
    });
    const stopping = new AbortController();
    const running = context.manager.run(stopping.signal);
    stopOperator = async () => {
      stopping.abort();
      await running;
      client[Symbol.dispose]();
    };
  }

  /** There is no kubelet. This reports every Deployment as rolled out, unless its image is "missing". */
  async function rollOut(): Promise<void> {
    for (const deployment of (await admin.list(RESOURCES.deployment, { namespace })).items) {
      const { spec, status } = deployment as unknown as V1Deployment;
      const { name, uid = "", generation } = deployment.metadata;
      if (status?.observedGeneration === generation || JSON.stringify(spec).includes(":missing")) continue;
      const ownerReferences = [{ apiVersion: "apps/v1", kind: "Deployment", name, uid, controller: true }];
      const labels = spec?.template.metadata?.labels ?? {};
      const metadata = { name: `${name}-${uid}-${generation}`, namespace, labels, ownerReferences };
      const set = { apiVersion: "apps/v1", kind: "ReplicaSet", metadata };
      const body = { ...set, spec: { selector: spec?.selector, template: spec?.template } };
      await admin.apply(REPLICA_SETS, body, { fieldManager: "test" });
      const ready = { replicas: 1, readyReplicas: 1, observedGeneration: 1 };
      await admin.patch(REPLICA_SETS, metadata, { status: ready }, { subresource: "status" });
      const observed = { status: { observedGeneration: generation } };
      await admin.patch(RESOURCES.deployment, deployment.metadata, observed, { subresource: "status" });
    }
  }

  before(async function () {
    const started = await startCluster([NODE]);
    if ("missing" in started) {
      console.log(`      skipped: ${started.missing}`);
      return this.skip();
    }
    api = started;
    requireKubectlSuccess(
      await api.kubectl([
        "create",
        "clusterrolebinding",
        "test",
        "--clusterrole=cluster-admin",
        "--user=test",
      ]),
    );
    admin = new KubeClient(await connectAs(api, "test"));
    const { server, ca, credentials } = await connectAs(api, JUPYTERHUB_OPERATOR_USER);
    const user = {
      "client-certificate-data": btoa(credentials.cert),
      "client-key-data": btoa(credentials.key),
    };
    const config = {
      apiVersion: "v1",
      kind: "Config",
      "current-context": "test",
      contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
      clusters: [{ name: "test", cluster: { server, "certificate-authority-data": btoa(ca) } }],
      users: [{ name: "test", user }],
    };
    directory = await mkdtemp(join(tmpdir(), "jupyterhub-operator-"));
    await writeFile(join(directory, "kubeconfig"), JSON.stringify(config), { mode: 0o600 });
    rollouts = (async () => {
      while (!ending.signal.aborted) await Promise.allSettled([rollOut(), delay(1000)]);
    })();
    await startOperator();
  });

  after(async () => {
    ending.abort();
    await Promise.all([stopOperator(), rollouts]);
    admin?.[Symbol.dispose]();
    await api?.[Symbol.asyncDispose]();
    if (directory) await rm(directory, { recursive: true });
  });

  async function until<T>(what: string, check: () => Promise<T | undefined | false>): Promise<T> {
    return waitFor(check, { what, timeoutMs: 240_000, everyMs: 500 }).catch(async (cause: unknown) => {
      const status = (await admin.find(JUPYTER_HUBS, HUB))?.status;
      return expect.fail(`${String(cause)}\n${JSON.stringify(status)}\n${logged.slice(-10).join("\n")}`);
    });
  }
  const reaches = (type: string, reason: string) =>
    until(`${type} ${reason}`, async () => {
      const { metadata, status } = await admin.get(JUPYTER_HUBS, HUB);
      const found = findCondition(status?.conditions, type);
      return found?.reason === reason && found.observedGeneration === metadata.generation && found.message;
    });
  const edit = (spec: object) => admin.patch(JUPYTER_HUBS, HUB, { spec });
  const hubTag = (tag: string | null) => edit({ values: { hub: { image: { tag } } } });
  const own = { name: "hub", namespace };
  const secret = async () => (await admin.get(RESOURCES.secret, own)).data;
  const image = async () =>
    ((await admin.get(RESOURCES.deployment, own)) as unknown as V1Deployment).spec?.template.spec
      ?.containers[0]?.image;
  const history = async () =>
    historyOf((await admin.list(RESOURCES.secret, { namespace, labelSelector: "owner=helm" })).items);
  const isPending = () =>
    until(
      "a pending upgrade",
      async () =>
        (await history()).at(-1)?.status === "pending-upgrade" && (await image())?.endsWith(":missing"),
    );
  let firstSecret: unknown;

  it("creates the default JupyterHub, and releases it once storage is mounted", async () => {
    await reaches("Released", "WaitingForStorage");
    const input = { apiVersion: JUPYTERHUB_API_VERSION, kind: "SlurmCluster", metadata: HUB, spec: {} };
    requireKubectlSuccess(await api.kubectl(["create", "-f", "-"], { input }));
    const pool = '--patch={"status":{"sharing":"Pool"}}';
    requireKubectlSuccess(
      await api.kubectl(["patch", "slurmcluster/default", "--subresource=status", "--type=merge", pool]),
    );
    const lastTransitionTime = "2026-01-01T00:00:00Z";
    const status = {
      jupyter: { frontDoor: "Off", operatorImage: IMAGES.operatorImage },
      conditions: [
        { type: "StorageMounted", status: "True", reason: "Mounted", message: "", lastTransitionTime },
      ],
    };
    const patch = `--patch=${JSON.stringify({ status })}`;
    requireKubectlSuccess(
      await api.kubectl(["patch", "clusternode", NODE, "--subresource=status", "--type=merge", patch]),
    );
    await reaches("Released", "Deployed");
    await reaches("Drifted", "InSync");
    firstSecret = await secret();
    expect((await admin.get(RESOURCES.configMap, own)).data?.["cluster-os.json"]).to.contain(
      '"podsBorrow":true',
    );
  });

  it("rejects a maximum below the profile's size", async () => {
    const size = { cpus: 2, memory: "2Gi", gpus: 1, timeLimit: "2h" };
    for (const max of [{ cpus: 1 }, { memory: "900Mi" }, { gpus: 0 }, { timeLimit: "90m" }]) {
      const spec = { profiles: [{ name: "a", spawner: "slurm", ...size, max }] };
      expect(await edit(spec).then(() => "accepted", String)).to.contain("a value in max is below");
      expect(JupyterHubSpec.safeParse(spec).error?.message).to.contain("a value in max is below");
    }
  });

  describe("the hub's pods", () => {
    const create = (input: object) =>
      api.kubectl(["create", "--dry-run=server", "-f", "-"], { user: JUPYTERHUB_HUB_USER, input });

    before(async () => {
      requireKubectlSuccess(await api.kubectl(["create", "serviceaccount", "default", "-n", namespace]));
      requireKubectlSuccess(
        await api.kubectl(["create", "-f", "-"], { input: clusterUserObject("ada", {}) }),
      );
      const patch = '--patch={"status":{"uid":10000}}';
      requireKubectlSuccess(
        await api.kubectl(["patch", "clusteruser", "ada", "--subresource=status", "--type=merge", patch]),
      );
    });

    it("may be notebooks of a ClusterUser", async () => {
      await until(
        "the pod to be admitted",
        async () => (requireKubectlSuccess(await create(notebookPod(10_000))), true),
      );
    });

    it("may have exactly the groups of their own user", async () => {
      const report = async (name: string, uid: number, gids: readonly number[]) => {
        const patch = JSON.stringify({
          status: { uid, groups: gids.map((gid) => ({ name: `g${gid}`, gid })) },
        });
        requireKubectlSuccess(
          await api.kubectl([
            "patch",
            "clusteruser",
            name,
            "--subresource=status",
            "--type=merge",
            "-p",
            patch,
          ]),
        );
      };
      const own = { runAsUser: 10_000, runAsGroup: 10_000, seccompProfile: { type: "RuntimeDefault" } };
      const withGroups = (...supplementalGroups: number[]) =>
        create(
          notebookPod(
            10_000,
            { securityContext: { ...own, supplementalGroups } },
            {},
            supplementalGroups.map((gid) => `g${gid}:x:${gid}:ada\n`).join(""),
          ),
        );
      requireKubectlSuccess(
        await api.kubectl(["create", "-f", "-"], { input: clusterUserObject("emmy", {}) }),
      );
      await report("emmy", 10_005, [20_002]);
      await report("ada", 10_000, [20_000, 20_001]);
      await until("the groups", async () => (requireKubectlSuccess(await withGroups(20_000, 20_001)), true));
      for (const gid of [0, 2000, 20_002])
        expect((await withGroups(20_000, gid)).stderr).to.contain("only the groups");
      await report("ada", 10_000, []);
      await until("the removal", async () => (await withGroups(20_000)).stderr.includes("only the groups"));
    });

    const volume = (source: object) => notebookPod(10_000, { volumes: [{ name: "account", ...source }] });
    for (const [what, pod, message] of [
      ["have an unknown UID", notebookPod(10_001), "UID of an enabled ClusterUser"],
      ["have a read-only root", notebookPod(10_000, {}, { readOnlyRootFilesystem: true }), "read-only root"],
      ["list another group", notebookPod(10_000, {}, {}, "10000:x:3000:\n"), "the hub's /etc/group"],
      ["take their groups from another volume", volume({ emptyDir: {} }), "the hub's /etc/group"],
      ["run as root", notebookPod(0), "UID"],
      ["mount another host path", volume({ hostPath: { path: "/etc" } }), "may mount only"],
      ["mount a Secret", volume({ secret: { secretName: "hub" } }), "may mount only"],
      ["have a token", notebookPod(10_000, { automountServiceAccountToken: true }), "a notebook pod"],
      ["use the host's network", notebookPod(10_000, { hostNetwork: true }), "host's namespaces"],
      [
        "escalate privileges",
        notebookPod(10_000, {}, { allowPrivilegeEscalation: true }),
        "privilege escalation",
      ],
      ["change the UID in a container", notebookPod(10_000, {}, { runAsUser: 10_001 }), "one user's UID"],
    ] as const) {
      it(`may not ${what}`, async () => {
        expect((await create(pod)).stderr).to.contain(message);
      });
    }
  });

  // Mocha runs nested suites after plain tests, and the tests above need the release that these uninstall.
  describe("later changes", () => {
    it("shows a manual edit as Drifted, and restores it on request", async () => {
      await admin.patch(RESOURCES.configMap, own, { data: { "cluster-os.json": "{}" } });
      await admin.patch(JUPYTER_HUBS, HUB, { metadata: { annotations: { touched: "1" } } });
      expect(await reaches("Drifted", "EditedByHand")).to.contain("ConfigMap hub differs");
      await admin.patch(JUPYTER_HUBS, HUB, {
        metadata: { annotations: { [JUPYTERHUB_REDEPLOY_ANNOTATION]: "1" } },
      });
      await reaches("Drifted", "InSync");
    });

    it("releases a spec that is edited during a release", async () => {
      await hubTag("missing");
      await isPending();
      await hubTag("other");
      await reaches("Released", "Deployed");
      expect(await image()).to.match(/:other$/);
    });

    it("recovers an interrupted release, and rolls back one that fails", async () => {
      await hubTag("missing");
      await isPending();
      await stopOperator();
      expect((await history()).at(-1)?.status).to.equal("pending-upgrade");
      await startOperator(4000);
      expect(await reaches("Released", "ReleaseFailed")).to.match(/UPGRADE FAILED.*roll/s);
      expect(await image()).to.match(/:other$/);
      await stopOperator();
      await startOperator();
    });

    it("reports values that the chart rejects", async () => {
      await edit({ values: { hub: { image: { tag: "other" }, replcas: 2 } } });
      expect(await reaches("Released", "ReleaseFailed")).to.contain("replcas");
      await edit({ values: { hub: { replcas: null } } });
      await reaches("Released", "Deployed");
    });

    it("reports why the API server rejects a value, without the rejected object", async () => {
      await edit({ values: { hub: { resources: { limits: { memory: "plenty" } } } } });
      const message = await reaches("Released", "ReleaseFailed");
      expect(message).to.match(/cannot patch "hub".*quantities must match.*Correct the spec/s);
      expect(message).to.not.contain("managedFields");
      await edit({ values: { hub: { resources: null } } });
      await reaches("Released", "Deployed");
    });

    it("uninstalls a deleted JupyterHub, and has kept the same secrets throughout", async () => {
      await admin.delete(JUPYTER_HUBS, HUB);
      await until("the deletion", async () => (await admin.find(JUPYTER_HUBS, HUB)) === undefined);
      expect((await admin.list(RESOURCES.deployment, { namespace })).items).to.deep.equal([]);
      expect(await secret()).to.deep.equal(firstSecret);
    });

    it("was never denied a request", () => {
      expect(logged.filter((line) => /forbidden|denied/i.test(line))).to.deep.equal([]);
    });
  });
});
