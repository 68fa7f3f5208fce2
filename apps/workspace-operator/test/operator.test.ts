import {
  clusterUserObject,
  DIRECTORIES_CONFIG_MAP,
  JOIN_KEY_LABEL,
  NAMESPACE,
  storageNodeSecretName,
  USER_ACCOUNTS_SECRET,
  WORKSPACE_OPERATOR_USER,
} from "@cluster-os/api";
import { KubeClient } from "@cluster-os/kube";
import { KubeMetrics } from "@cluster-os/kube/metrics";
import { silentLogger, Timeouts, type LogFields, type Logger } from "@cluster-os/std";
import { systemClock, systemRng, waitFor } from "@cluster-os/std/drivers";
import type { ApiServer, KubectlOptions } from "@cluster-os/tools/api-server";
import { asAgent, connectAs, requireKubectlSuccess, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { createOperator } from "../src/operator.ts";

const NODE = "n-aaaaaaaaaa";
const OTHER = "n-bbbbbbbbbb";
const asOperator = { user: WORKSPACE_OPERATOR_USER, groups: ["system:serviceaccounts"] };

describe("workspace-operator with the chart's permissions, on a real API server", function () {
  this.timeout(240_000);
  const stopping = new AbortController();
  const logged: string[] = [];
  let api: ApiServer;
  let client: KubeClient | undefined;
  let running: Promise<void> | undefined;

  before(async function () {
    const started = await startCluster([NODE, OTHER]);
    if ("missing" in started) {
      console.log(`      skipped: ${started.missing}`);
      return this.skip();
    }
    api = started;
    client = new KubeClient(await connectAs(api, WORKSPACE_OPERATOR_USER), { timeouts: new Timeouts(4) });
    const record = (message: string, fields?: LogFields) =>
      void logged.push(`${message} ${JSON.stringify(fields)}`);
    const logger: Logger = { ...silentLogger, warn: record, error: record, child: () => logger };
    running = createOperator({
      client,
      metrics: new KubeMetrics(),
      identity: "test",
      listen: { port: 0, host: "127.0.0.1" },
      onLost: (error) => record(error.message),
      clock: systemClock,
      rng: systemRng,
      logger,
    }).run(stopping.signal);
  });

  after(async () => {
    stopping.abort();
    await running;
    client?.[Symbol.dispose]();
    await api?.[Symbol.asyncDispose]();
  });

  const get = (name: string, as: KubectlOptions = {}) => api.kubectl(["get", name, "-n", NAMESPACE], as);
  async function appears(name: string, as: KubectlOptions = {}): Promise<void> {
    await waitFor(async () => (await get(name, as)).isDone, {
      what: name,
      timeoutMs: 60_000,
      everyMs: 500,
    }).catch((cause: unknown) => expect.fail(`${String(cause)}; the operator logged:\n${logged.join("\n")}`));
  }

  it("gives a user a UID, and publishes the account to the agents", async () => {
    requireKubectlSuccess(await api.kubectl(["create", "-f", "-"], { input: clusterUserObject("ada", {}) }));
    requireKubectlSuccess(
      await api.kubectl(["wait", "clusteruser/ada", "--for=jsonpath={.status.uid}=10000", "--timeout=60s"]),
    );
    await appears(`secret/${USER_ACCOUNTS_SECRET}`, asAgent(NODE));
  });

  it("sets up storage for nodes that report it, and keeps each node's keys to that node", async () => {
    const lastTransitionTime = "2026-01-01T00:00:00Z";
    for (const [index, node] of [NODE, OTHER].entries()) {
      const status = {
        index: index + 1,
        addresses: [{ type: "Mesh", address: `10.86.0.${index + 1}` }],
        storage: { availableBytes: 2 ** 36, mount: { state: "Starting" } },
        conditions: [{ type: "Ready", status: "True", reason: "Ready", message: "", lastTransitionTime }],
      };
      const patch = `--patch=${JSON.stringify({ status })}`;
      requireKubectlSuccess(
        await api.kubectl(["patch", "clusternode", node, "--subresource=status", "--type=merge", patch]),
      );
    }
    await appears("sharedfilesystem/default", { user: `system:node:${NODE}`, groups: ["system:nodes"] });
    await appears("storageclass/cluster-os");
    await appears(`configmap/${DIRECTORIES_CONFIG_MAP}`, asAgent(NODE));
    const secret = `secret/${storageNodeSecretName(NODE)}`;
    await appears(secret, asAgent(NODE));
    expect((await get(secret, asAgent(OTHER))).stderr).to.contain("Forbidden");
  });

  it("was never denied a request", () => {
    expect(logged.filter((line) => /forbidden|denied/i.test(line))).to.deep.equal([]);
  });

  const object = (kind: string, name: string, more: object = {}) => ({
    apiVersion: "v1",
    kind,
    metadata: { name, namespace: NAMESPACE },
    ...more,
  });
  const volume = (path: string) =>
    object("PersistentVolume", "pvc-1", {
      spec: { accessModes: ["ReadWriteMany"], capacity: { storage: "1Gi" }, hostPath: { path } },
    });
  const create = (input: object) =>
    api.kubectl(["create", "--dry-run=server", "-f", "-"], { ...asOperator, input });
  const labelled = { name: "storage-node-x", namespace: NAMESPACE, labels: { [JOIN_KEY_LABEL]: "9" } };

  it("may create a volume in the shared file system", async () => {
    requireKubectlSuccess(await create(volume("/srv/cluster-os/volumes/pvc-1")));
  });

  for (const [what, input, message] of [
    ["a Secret of another name", object("Secret", "other"), "only the Secrets of users and storage"],
    [
      "a Secret of another type",
      object("Secret", "storage-node-x", { type: "example.org/x" }),
      "type Opaque",
    ],
    [
      "a Secret with a join key's label",
      object("Secret", "", { metadata: labelled }),
      "labels of the servers",
    ],
    ["a ConfigMap of another name", object("ConfigMap", "other"), "only the ConfigMaps"],
    [
      "a volume of the environments' writable directory",
      volume("/run/cluster-os-environments/volumes/"),
      "only volumes in",
    ],
    ["a volume elsewhere on the host", volume("/etc"), "only volumes in the shared file system"],
  ] as const) {
    it(`may not create ${what}`, async () => {
      expect((await create(input)).stderr).to.contain(message);
    });
  }
});
