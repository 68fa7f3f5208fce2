import {
  ClusterUser,
  clusterUserObject,
  USER_ACCESS_LABEL,
  USER_IDENTITIES_NAMESPACE,
  userNamespace,
  userServiceAccount,
  userServiceAccountName,
  WORKSPACE_OPERATOR_USER,
  type AccessRule,
  type ClusterUserObject,
  type ClusterUserSpec,
} from "@cluster-os/api";
import { KubeClient, resourceOf, resourceOfDefinition, RESOURCES, type AnyObject } from "@cluster-os/kube";
import { KubeMetrics } from "@cluster-os/kube/metrics";
import { describeError, seededRng, silentLogger } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import type { ApiServer } from "@cluster-os/tools/api-server";
import { connectAs, done, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { addAccessController } from "../src/access/index.ts";
import { createContext } from "../src/operator.ts";
import { addUserControllers } from "../src/users/index.ts";

const USERS = resourceOfDefinition<ClusterUserObject>(ClusterUser);
const until = (what: string, check: () => Promise<unknown>) =>
  waitFor(check, { what, timeoutMs: 60_000, everyMs: 200 });
const subjectOf = (name: string) =>
  `system:serviceaccount:${USER_IDENTITIES_NAMESPACE}:${userServiceAccountName(name)}`;
const namespace = (name: string, labels = {}) => ({
  apiVersion: "v1",
  kind: "Namespace",
  metadata: { name, labels },
});
const ofAda = (kind: string, spec: object) => ({
  apiVersion: "v1",
  kind,
  metadata: { name: "web", namespace: "user-ada" },
  spec,
});
const pod = (spec: object) => ofAda("Pod", { containers: [{ name: "web", image: "web" }], ...spec });
const outcome = (client: KubeClient, object: AnyObject) =>
  client.create(resourceOf(object), object).then(() => "accepted", describeError);

describe("users' access to Kubernetes, on a real API server", function () {
  this.timeout(600_000);
  const stopping = new AbortController();
  let api: ApiServer;
  let admin: KubeClient;
  let operator: KubeClient;
  let ada: KubeClient;
  let running: Promise<void> | undefined;

  const can = async (name: string, question: string) =>
    (await api.kubectl(["auth", "can-i", ...question.split(" ")], { user: subjectOf(name) })).stdout;
  const becomes = (answer: string, name: string, question: string) =>
    until(`${answer}: ${name} may ${question}`, async () => (await can(name, question)) === answer);
  const losesAccount = (name: string) =>
    until(
      `no ServiceAccount ${name}`,
      async () =>
        !(await admin.find(RESOURCES.serviceAccount, { name, namespace: USER_IDENTITIES_NAMESPACE })),
    );
  const change = async (name: string, spec: ClusterUserSpec) =>
    done(await api.kubectl(["patch", "clusteruser", name, "--type=merge", "-p", JSON.stringify({ spec })]));

  async function addWithKubeconfig(name: string, spec: ClusterUserSpec = {}): Promise<void> {
    const user = await admin.create(USERS, clusterUserObject(name, spec));
    await until("a UID", async () => (await admin.find(USERS, user.metadata))?.status?.uid);
    await admin.create(RESOURCES.serviceAccount, userServiceAccount(user));
  }

  /** In a cluster, the controller manager does this. */
  async function aggregate(name: string): Promise<void> {
    const labelSelector = `rbac.authorization.k8s.io/aggregate-to-${name}=true`;
    const { items } = await admin.list(RESOURCES.clusterRole, { labelSelector });
    const rules = items.flatMap((role) => role["rules"] as AccessRule[]);
    await admin.replace(RESOURCES.clusterRole, {
      ...(await admin.get(RESOURCES.clusterRole, { name })),
      rules,
    });
  }

  before(async function () {
    const started = await startCluster();
    if ("missing" in started) {
      console.log(`      skipped: ${started.missing}`);
      return this.skip();
    }
    api = started;
    admin = new KubeClient(await connectAs(api, "admin", "system:masters"));
    operator = new KubeClient(await connectAs(api, WORKSPACE_OPERATOR_USER));
    ada = new KubeClient(await connectAs(api, subjectOf("ada")));
    for (const role of ["view", "edit"]) await aggregate(role);
    await admin.create(RESOURCES.namespace, namespace(USER_IDENTITIES_NAMESPACE));
    const context = createContext({
      client: operator,
      metrics: new KubeMetrics(),
      identity: "test",
      listen: { port: 0, host: "127.0.0.1" },
      patience: 10,
      onLost: () => undefined,
      clock: systemClock,
      rng: seededRng(5),
      logger: silentLogger,
    });
    addUserControllers(context);
    addAccessController(context);
    running = context.manager.run(stopping.signal);
    await addWithKubeconfig("ada");
    await becomes("yes", "ada", "create deployments -n user-ada");
  });

  after(async () => {
    stopping.abort();
    await running;
    for (const client of [admin, operator, ada]) client?.[Symbol.dispose]();
    await api?.[Symbol.asyncDispose]();
  });

  for (const question of [
    ...[
      "slurmtokens",
      "persistentvolumes",
      "rolebindings",
      "endpoints",
      "endpointslices",
      "clusterusers",
    ].map((resource) => `create ${resource} -n user-ada`),
    "patch namespaces/user-ada -n user-ada",
    "patch services --subresource=status -n user-ada",
    "get secrets -n cluster-os",
    `create serviceaccounts --subresource=token -n ${USER_IDENTITIES_NAMESPACE}`,
  ]) {
    it(`a user may not ${question}`, async () => {
      expect(await can("ada", question)).to.equal("no");
    });
  }

  const ports = [{ port: 80 }];
  for (const [what, object, expected] of [
    ["the host's PIDs", pod({ hostPID: true }), "violates PodSecurity"],
    ["a host path", pod({ volumes: [{ name: "v", hostPath: { path: "/srv" } }] }), "violates PodSecurity"],
    [
      "an NFS volume",
      pod({ volumes: [{ name: "v", nfs: { server: "example.org", path: "/" } }] }),
      "only these volume types",
    ],
    ["a system priority", pod({ priorityClassName: "system-node-critical" }), "remove priorityClassName"],
    ["externalIPs", ofAda("Service", { ports, externalIPs: ["192.0.2.1"] }), "use type LoadBalancer"],
    [
      "ordinary volumes",
      pod({
        volumes: [
          { name: "v", persistentVolumeClaim: { claimName: "c" } },
          { name: "e", emptyDir: {} },
        ],
      }),
      "accepted",
    ],
    ["a LoadBalancer", ofAda("Service", { ports, type: "LoadBalancer" }), "accepted"],
  ] as const) {
    it(`${what}: ${expected}`, async () => {
      expect(await outcome(ada, object)).to.contain(expected);
    });
  }

  it("does not restrict other namespaces", async () => {
    const service = ofAda("Service", { ports, externalIPs: ["192.0.2.1"] });
    expect(await outcome(admin, { ...service, metadata: { name: "s", namespace: "default" } })).to.equal(
      "accepted",
    );
  });

  it("does not hand out an existing namespace, and still serves other users", async () => {
    await admin.create(RESOURCES.namespace, namespace("user-data"));
    await addWithKubeconfig("data");
    await addWithKubeconfig("j_doe");
    await becomes("yes", "j_doe", `create pods -n ${userNamespace("j_doe")}`);
    expect(await can("data", "get pods -n user-data")).to.equal("no");
  });

  it("follows an administrator's demotion and removal", async () => {
    await addWithKubeconfig("alan", { admin: true });
    await becomes("yes", "alan", "delete nodes -A");
    await change("alan", { admin: false });
    await becomes("yes", "alan", "create pods -n user-alan");
    await becomes("no", "alan", "delete nodes -A");
    await admin.delete(USERS, { name: "alan" });
    await losesAccount("alan");
  });

  it("revokes a disabled user's access, and keeps the namespace", async () => {
    await addWithKubeconfig("grace");
    await becomes("yes", "grace", "get pods -n user-grace");
    await change("grace", { disabled: true });
    await losesAccount("grace");
    await becomes("no", "grace", "get pods -n user-grace");
    const { metadata } = await admin.get(RESOURCES.namespace, { name: "user-grace" });
    expect(metadata).not.to.have.property("deletionTimestamp");
  });

  it("limits the operator to users' objects", async () => {
    const labels = { [USER_ACCESS_LABEL]: "x" };
    expect(await outcome(operator, namespace("user-x"))).to.contain("only the access of users");
    expect(await outcome(operator, namespace("other", labels))).to.contain("only users' namespaces");
    const binding = {
      apiVersion: "rbac.authorization.k8s.io/v1",
      kind: "ClusterRoleBinding",
      metadata: { name: "x", labels },
      roleRef: { kind: "ClusterRole", name: "edit" },
      subjects: [{ kind: "User", name: "x" }],
    };
    expect(await outcome(operator, binding)).to.contain("only to users");
  });
});
