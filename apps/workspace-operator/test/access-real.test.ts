import {
  ClusterUser,
  clusterUserObject,
  NO_GROUPS_GID,
  USER_ACCESS_LABEL,
  USER_IDENTITIES_NAMESPACE,
  USER_UID_ANNOTATION,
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
import { describeError, seededRng, silentLogger, Timeouts } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import type { ApiServer } from "@cluster-os/tools/api-server";
import { connectAs, requireKubectlSuccess, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { addAccessController } from "../src/access/index.ts";
import { addPodDefaultsController } from "../src/access/pod-defaults.ts";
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
const container = (name: string, securityContext?: object) => ({ name, image: "web", securityContext });
const UID = 1500;
const OWNER = { runAsUser: UID, runAsGroup: UID };
const OWNER_POD = { ...OWNER, supplementalGroups: [NO_GROUPS_GID] };
const CONFINED = { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } };
const pod = (spec: object) =>
  ofAda("Pod", { securityContext: OWNER_POD, containers: [container("web", CONFINED)], ...spec });
const named = (object: AnyObject, name: string, namespace = "user-ada") => ({
  ...object,
  metadata: { name, namespace },
});
/** Each is a container's securityContext, and a part of the message that rejects it. */
const REJECTED_CONTAINERS = [
  [{ ...CONFINED, runAsUser: 0 }, `in its securityContext to ${UID}`],
  [{ ...CONFINED, runAsUser: UID + 1 }, `in its securityContext to ${UID}`],
  [{ ...CONFINED, runAsGroup: 0 }, `in its securityContext to ${UID}`],
  [{ ...CONFINED, capabilities: { drop: ["ALL"], add: ["CHOWN"] } }, "remove capabilities.add"],
  [{ ...CONFINED, allowPrivilegeEscalation: true }, "allowPrivilegeEscalation to false"],
] as const;
const outcome = (client: KubeClient, object: AnyObject) =>
  client.create(resourceOf(object), object).then(() => "accepted", describeError);

describe("users' access to Kubernetes, on a real API server", function () {
  this.timeout(600_000);
  let stopping = new AbortController();
  let api: ApiServer;
  let admin: KubeClient;
  let operator: KubeClient;
  let ada: KubeClient;
  let running: Promise<void> | undefined;

  const can = async (name: string, question: string) =>
    (await api.kubectl(["auth", "can-i", ...question.split(" ")], { user: subjectOf(name) })).stdout;
  const becomes = (expected: string, name: string, question: string) =>
    until(`${expected}: ${name} may ${question}`, async () => (await can(name, question)) === expected);
  const losesAccount = (name: string) =>
    until(
      `no ServiceAccount ${name}`,
      async () =>
        !(await admin.find(RESOURCES.serviceAccount, { name, namespace: USER_IDENTITIES_NAMESPACE })),
    );
  const change = async (name: string, spec: ClusterUserSpec) =>
    requireKubectlSuccess(
      await api.kubectl(["patch", "clusteruser", name, "--type=merge", "-p", JSON.stringify({ spec })]),
    );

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

  function startOperator(...more: readonly (typeof addAccessController)[]): void {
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
    for (const add of [addUserControllers, addAccessController, ...more]) add(context);
    stopping = new AbortController();
    running = context.manager.run(stopping.signal);
  }

  /** Adds an ephemeral container. The role `edit` does not allow that, but an administrator can grant it. */
  async function debug(name: string, ephemeral: object): Promise<string> {
    const present = ((await specOf(name))["ephemeralContainers"] ?? []) as readonly object[];
    const spec = { ephemeralContainers: [...present, ephemeral] };
    return admin
      .patch(RESOURCES.pod, { name, namespace: "user-ada" }, { spec }, { subresource: "ephemeralcontainers" })
      .then(() => "accepted", describeError);
  }
  const specOf = async (name: string, namespace = "user-ada") =>
    (await admin.get(RESOURCES.pod, { name, namespace }))["spec"] as Record<string, object>;

  before(async function () {
    const started = await startCluster();
    if ("missing" in started) {
      console.log(`      skipped: ${started.missing}`);
      return this.skip();
    }
    api = started;
    admin = new KubeClient(await connectAs(api, "admin", "system:masters"));
    operator = new KubeClient(await connectAs(api, WORKSPACE_OPERATOR_USER), { timeouts: new Timeouts(10) });
    ada = new KubeClient(await connectAs(api, subjectOf("ada")));
    for (const role of ["view", "edit"]) await aggregate(role);
    await admin.create(RESOURCES.namespace, namespace(USER_IDENTITIES_NAMESPACE));
    startOperator();
    await addWithKubeconfig("ada", { uid: UID });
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
    "patch clusterusers/ada",
    "patch namespaces/user-ada -n user-ada",
    "patch services --subresource=status -n user-ada",
    "get secrets -n cluster-os",
    "create pods -n default",
    `create serviceaccounts --subresource=token -n ${USER_IDENTITIES_NAMESPACE}`,
  ]) {
    it(`a user may not ${question}`, async () => {
      expect(await can("ada", question)).to.equal("no");
    });
  }

  const ports = [{ port: 80 }];
  for (const [what, object, expected] of [
    ["no UID", pod({ securityContext: {} }), `in spec.securityContext to ${UID}`],
    ["only runAsNonRoot", pod({ securityContext: { runAsNonRoot: true } }), "must run as that user"],
    ["no GID", pod({ securityContext: { runAsUser: UID } }), "must run as that user"],
    ["another UID", pod({ securityContext: { ...OWNER, runAsUser: UID + 1 } }), "must run as that user"],
    ["another fsGroup", pod({ securityContext: { ...OWNER, fsGroup: 0 } }), "remove fsGroup"],
    [
      "another group",
      pod({ securityContext: { ...OWNER, supplementalGroups: [NO_GROUPS_GID, 1] } }),
      "remove fsGroup",
    ],
    ["the image's groups", pod({ securityContext: OWNER }), "may not take groups from its image"],
    [
      "default capabilities",
      pod({ initContainers: [container("init", { allowPrivilegeEscalation: false })] }),
      "capabilities.drop to [ALL]",
    ],
    [
      "default escalation",
      pod({ containers: [container("web", { capabilities: CONFINED.capabilities })] }),
      "allowPrivilegeEscalation to false",
    ],
    [
      "a read-only root",
      pod({ containers: [container("web", { ...CONFINED, readOnlyRootFilesystem: true })] }),
      "remove securityContext.readOnlyRootFilesystem",
    ],
    [
      "the user's own group",
      named(pod({ securityContext: { ...OWNER_POD, fsGroup: UID } }), "group"),
      "accepted",
    ],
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

  async function rejectsInEveryList(): Promise<void> {
    for (const [securityContext, message] of REJECTED_CONTAINERS) {
      const one = container("other", securityContext);
      for (const list of ["containers", "initContainers"])
        expect(await outcome(ada, pod({ [list]: [one] })), list).to.contain(message);
      expect(await debug("web", one)).to.contain(message);
    }
  }

  it("checks containers, init containers and ephemeral containers alike", rejectsInEveryList);

  describe("after an upgrade that brings the defaults", () => {
    const plain = ofAda("Pod", {
      containers: [
        container("a"),
        container("b", { readOnlyRootFilesystem: true, capabilities: { drop: ["KILL"] } }),
      ],
      initContainers: [container("c", { runAsUser: UID })],
    });
    const changeNamespace = (metadata: object) =>
      admin.patch(RESOURCES.namespace, { name: "user-ada" }, { metadata });
    let unannotated: string;

    before("the namespace has no UID, and a pod that predates the policy", async () => {
      stopping.abort();
      await running;
      await changeNamespace({
        labels: { [USER_ACCESS_LABEL]: null },
        annotations: { [USER_UID_ANNOTATION]: null, note: "kept" },
      });
      await until("the old pod", () => ada.create(RESOURCES.pod, named(plain, "old")));
      await until("its old debugger", async () => (await debug("old", container("first"))) === "accepted");
      await changeNamespace({ labels: { [USER_ACCESS_LABEL]: "ada" } });
      // The pod `web` exists, so this request never creates one.
      await until("the policy", async () => {
        unannotated = await outcome(ada, pod({}));
        return unannotated.includes("denied");
      });
      startOperator(addPodDefaultsController);
      await until("the UID and the defaults", () => ada.create(RESOURCES.pod, named(plain, "plain")));
    });

    it("rejects pods until the operator has annotated the namespace", async () => {
      expect(unannotated).to.contain(`no valid annotation ${USER_UID_ANNOTATION} yet`);
      const { metadata } = await admin.get(RESOURCES.namespace, { name: "user-ada" });
      expect(metadata.annotations).to.deep.equal({ [USER_UID_ANNOTATION]: String(UID), note: "kept" });
    });

    it("confines an unedited pod to its owner", async () => {
      expect(await debug("plain", container("d"))).to.equal("accepted");
      const spec = await specOf("plain");
      const sysctls = [{ name: "net.ipv4.ip_unprivileged_port_start", value: "0" }];
      expect(spec["securityContext"]).to.deep.equal({ ...OWNER_POD, sysctls });
      const all = ["containers", "initContainers", "ephemeralContainers"].flatMap(
        (list) => spec[list] as readonly { readonly securityContext: object }[],
      );
      expect(all.map(({ securityContext }) => securityContext)).to.deep.equal([
        CONFINED,
        { ...CONFINED, readOnlyRootFilesystem: false },
        { ...CONFINED, runAsUser: UID },
        { ...CONFINED, ...OWNER },
      ]);
    });

    it("adds the marker to a pod's own groups, once", async () => {
      for (const supplementalGroups of [[UID], [UID, NO_GROUPS_GID]]) {
        const name = `groups-${supplementalGroups.length}`;
        await ada.create(RESOURCES.pod, named(pod({ securityContext: { supplementalGroups } }), name));
        expect((await specOf(name))["securityContext"]).to.deep.include({
          supplementalGroups: [UID, NO_GROUPS_GID],
        });
      }
    });

    it("admits kubectl run and kubectl debug", async () => {
      const asAda = { user: subjectOf("ada") };
      requireKubectlSuccess(await api.kubectl(["run", "run", "-n=user-ada", "--image=web"], asAda));
      requireKubectlSuccess(
        await api.kubectl(["debug", "run", "-n=user-ada", "--image=web", "--profile=baseline"]),
      );
      expect((await specOf("run"))["securityContext"]).to.include(OWNER);
    });

    it("still rejects explicit values", async () => {
      await rejectsInEveryList();
      expect(await outcome(ada, pod({ securityContext: { runAsUser: 0 } }))).to.contain(
        "must run as that user",
      );
      expect(await outcome(ada, pod({ hostNetwork: true }))).to.contain("violates PodSecurity");
      // This API server allows no privileged pod at all. The defaults must not add a second, confusing error.
      expect(await outcome(ada, pod({ containers: [container("web", { privileged: true })] })))
        .to.contain("privileged: Forbidden")
        .and.not.contain("allowPrivilegeEscalation");
    });

    it("still allows updating, debugging and deleting the old pod", async () => {
      const old = { name: "old", namespace: "user-ada" };
      await ada.patch(RESOURCES.pod, old, { metadata: { labels: { a: "b" } } });
      expect(await debug("old", container("second"))).to.equal("accepted");
      const debuggers = (await specOf("old"))["ephemeralContainers"] as readonly Record<string, unknown>[];
      expect(Object.fromEntries(debuggers.map((one) => [one["name"], one["securityContext"]]))).to.deep.equal(
        {
          first: undefined,
          second: { ...CONFINED, ...OWNER },
        },
      );
      await ada.delete(RESOURCES.pod, old);
    });

    it("leaves pods in other namespaces unchanged", async () => {
      await admin.create(RESOURCES.pod, named(plain, "plain", "default"));
      expect((await specOf("plain", "default"))["securityContext"]).to.deep.equal({});
    });
  });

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

  it("admits no Job, as of a CronJob, while the namespace's user is disabled or removed", async () => {
    const create = (name: string) =>
      api.kubectl(["create", "job", "a", "--image=a", "--dry-run=server", "-n", `user-${name}`]);
    for (const name of ["grace", "alan"])
      await until(`the lock of ${name}`, async () =>
        (await create(name)).stderr.includes("no new Job starts"),
      );
    await change("grace", { disabled: false });
    await until("the end of the lock", async () => (await create("grace")).stdout.includes("created"));
  });

  it("limits the operator to users' objects", async () => {
    const labels = { [USER_ACCESS_LABEL]: "x" };
    expect(await outcome(operator, namespace("user-x"))).to.contain("only the access of users");
    expect(await outcome(operator, namespace("other", labels))).to.contain("only users' namespaces");
    const patch = (name: string, metadata: object) =>
      operator.patch(RESOURCES.namespace, { name }, { metadata }).then(() => "accepted", describeError);
    expect(await patch("default", { annotations: { a: "b" } })).to.contain("only the access of users");
    await admin.patch(
      RESOURCES.namespace,
      { name: "user-ada" },
      { metadata: { annotations: { note: "kept" } } },
    );
    expect(await patch("default", { labels })).to.contain("only the UID");
    for (const change of [
      { labels: { a: "b" } },
      { annotations: { a: "b" } },
      { annotations: { note: null } },
    ])
      expect(await patch("user-ada", change)).to.contain("only the UID");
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
