import {
  NAMESPACE,
  SLURM_CLUSTER_API_VERSION,
  SLURM_CLUSTER_NAME,
  SLURM_OPERATOR_NAME,
  SLURM_OPERATOR_USER,
  slurmConfigName,
  slurmKeysName,
  slurmLeaseName,
  SERVICE_LABEL,
  slurmRestEndpointsObject,
  slurmTokenSecretObject,
} from "@cluster-os/api";
import { waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import type { ApiServer, KubectlResult } from "./api-server.ts";
import { asAgent, asServer, startCluster } from "./cluster.ts";

const operator = { user: SLURM_OPERATOR_USER, groups: ["system:serviceaccounts"] };
const CLUSTER = `slurmclusters/${SLURM_CLUSTER_NAME}`;
const KEYS = `secrets/${slurmKeysName(SLURM_CLUSTER_NAME)}`;
const CONFIG = `configmaps/${slurmConfigName(SLURM_CLUSTER_NAME)}`;
const LEASE = `leases/${slurmLeaseName(SLURM_CLUSTER_NAME)}`;
const STATUS = "--subresource=status";

describe("slurm-operator's permissions on a real API server", function () {
  this.timeout(180_000);
  let api: ApiServer;

  before(async function () {
    const started = await startCluster(["n-a"]);
    if ("missing" in started) {
      console.log(`      skipped: ${started.missing}`);
      return this.skip();
    }
    api = started;
  });

  after(() => api?.[Symbol.asyncDispose]());

  const permissions: readonly {
    readonly name: string;
    readonly args: readonly string[];
    readonly namespace?: string;
    readonly allowed: boolean;
  }[] = [
    { name: "watches the SlurmCluster", args: ["watch", CLUSTER], allowed: true },
    { name: "creates a SlurmCluster", args: ["create", "slurmclusters"], allowed: true },
    { name: "writes its status", args: ["patch", CLUSTER, STATUS], allowed: true },
    { name: "changes its spec", args: ["patch", CLUSTER], allowed: false },
    { name: "deletes it", args: ["delete", CLUSTER], allowed: false },
    { name: "watches ClusterNodes", args: ["watch", "clusternodes"], allowed: true },
    { name: "writes a ClusterNode's status", args: ["patch", "clusternodes/n-a", STATUS], allowed: false },
    { name: "cordons", args: ["patch", "nodes/n-a"], allowed: false },
    { name: "reads the keys", args: ["get", KEYS], namespace: NAMESPACE, allowed: true },
    { name: "replaces the keys", args: ["update", KEYS], namespace: NAMESPACE, allowed: true },
    { name: "deletes the keys", args: ["delete", KEYS], namespace: NAMESPACE, allowed: false },
    {
      name: "reads other secrets",
      args: ["get", "secrets/join-key-1"],
      namespace: NAMESPACE,
      allowed: false,
    },
    { name: "lists secrets", args: ["list", "secrets"], namespace: NAMESPACE, allowed: false },
    {
      name: "creates secrets (a policy limits them to tokens)",
      args: ["create", "secrets"],
      namespace: "x",
      allowed: true,
    },
    { name: "reads secrets elsewhere", args: ["get", "secrets/a"], namespace: "x", allowed: false },
    { name: "deletes secrets elsewhere", args: ["delete", "secrets/a"], namespace: "x", allowed: false },
    { name: "watches SlurmTokens", args: ["watch", "slurmtokens"], namespace: "x", allowed: true },
    { name: "creates SlurmTokens", args: ["create", "slurmtokens"], namespace: "x", allowed: false },
    { name: "writes their status", args: ["patch", "slurmtokens/a", STATUS], namespace: "x", allowed: true },
    { name: "changes them", args: ["patch", "slurmtokens/a"], namespace: "x", allowed: false },
    {
      name: "writes the REST API's EndpointSlice",
      args: ["patch", "endpointslices/slurmrestd"],
      namespace: NAMESPACE,
      allowed: true,
    },
    {
      name: "writes other Services' EndpointSlices",
      args: ["patch", "endpointslices/clusternode-operator"],
      namespace: NAMESPACE,
      allowed: false,
    },
    { name: "writes the configuration", args: ["patch", CONFIG], namespace: NAMESPACE, allowed: true },
    {
      name: "writes other ConfigMaps",
      args: ["patch", "configmaps/control-plane-roles"],
      namespace: NAMESPACE,
      allowed: false,
    },
    { name: "creates ConfigMaps", args: ["create", "configmaps"], namespace: NAMESPACE, allowed: false },
    { name: "watches revocations", args: ["watch", "configmaps"], namespace: NAMESPACE, allowed: true },
    { name: "nominates the controller", args: ["update", LEASE], namespace: NAMESPACE, allowed: true },
    { name: "deletes its Lease", args: ["delete", LEASE], namespace: NAMESPACE, allowed: false },
    {
      name: "writes a node's Lease",
      args: ["update", "leases/node-n-a"],
      namespace: NAMESPACE,
      allowed: false,
    },
    {
      name: "creates pods (a policy limits them to placeholders)",
      args: ["create", "pods"],
      namespace: NAMESPACE,
      allowed: true,
    },
    { name: "creates pods elsewhere", args: ["create", "pods"], namespace: "x", allowed: false },
    { name: "deletes pods elsewhere", args: ["delete", "pods/a"], namespace: "x", allowed: false },
    { name: "creates Roles", args: ["create", "roles"], namespace: NAMESPACE, allowed: false },
  ];
  for (const { name, args, namespace, allowed } of permissions) {
    it(`it ${allowed ? "" : "never "}${name}`, async () => {
      const where = namespace === undefined ? [] : ["-n", namespace];
      const { stdout } = await api.kubectl(["auth", "can-i", ...args, ...where], operator);
      expect(stdout.trim()).to.equal(allowed ? "yes" : "no");
    });
  }

  describe("the objects that it creates", () => {
    const create = (input: object, as = operator): Promise<KubectlResult> =>
      api.kubectl(["create", "--dry-run=server", "-f", "-"], { ...as, input });
    const secret = (name: string, type: string, annotations = {}) => ({
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name, namespace: NAMESPACE, annotations },
      type,
    });
    const lease = (name: string) => ({
      apiVersion: "coordination.k8s.io/v1",
      kind: "Lease",
      metadata: { name, namespace: NAMESPACE },
    });
    const slurmCluster = (spec: object) => ({
      apiVersion: SLURM_CLUSTER_API_VERSION,
      kind: "SlurmCluster",
      metadata: { name: SLURM_CLUSTER_NAME },
      spec,
    });
    const keys = slurmKeysName(SLURM_CLUSTER_NAME);
    const token = "kubernetes.io/service-account-token";
    const otherAccount = { "kubernetes.io/service-account.name": "clusternode-operator" };

    // The API server enforces a policy shortly after it is created.
    before(() =>
      waitFor(async () => !(await create(secret("another", "Opaque"))).isDone, {
        what: "the policy to take effect",
        timeoutMs: 30_000,
        everyMs: 200,
      }),
    );

    const cases: readonly { name: string; input: object; rejection?: string }[] = [
      { name: "the Secret of the keys", input: secret(keys, "Opaque") },
      {
        name: "another Secret",
        input: secret("join-key-2", "Opaque"),
        rejection: "only the Secrets of SLURM's keys and of SlurmTokens",
      },
      {
        name: "a Secret that would receive another ServiceAccount's token",
        input: secret(keys, token, otherAccount),
        rejection: "only the Secrets of SLURM's keys and of SlurmTokens",
      },
      { name: "the controller's Lease", input: lease(slurmLeaseName(SLURM_CLUSTER_NAME)) },
      { name: "its own Lease", input: lease(SLURM_OPERATOR_NAME) },
      { name: "a node's Lease", input: lease("node-n-z"), rejection: "its own Lease and the controller's" },
      { name: "the default SlurmCluster", input: slurmCluster({}) },
      {
        name: "a SlurmCluster with users",
        input: slurmCluster({ users: [{ name: "eve", uid: 2000 }] }),
        rejection: "only the default SlurmCluster",
      },
      {
        name: "a SlurmCluster with a prolog",
        input: slurmCluster({ extraConfiguration: [{ name: "Prolog", value: "/tmp/eve" }] }),
        rejection: "only the default SlurmCluster",
      },
    ];
    for (const { name, input, rejection } of cases) {
      it(`${rejection === undefined ? "accepted" : "rejected"}: ${name}`, async () => {
        const { isDone, stderr } = await create(input);
        expect(isDone, stderr).to.equal(rejection === undefined);
        if (rejection !== undefined) expect(stderr).to.contain(rejection);
      });
    }

    describe("Secrets of tokens", () => {
      const owner = { name: "ada", namespace: "default", uid: "3f0c0f5e-0000-4000-8000-000000000000" };
      const credentials = { user: "ada", token: "a.b.c" };
      const apply = (input: object): Promise<KubectlResult> =>
        api.kubectl(["apply", "--server-side", "--force-conflicts", "-f", "-"], { ...operator, input });
      const createAsAdmin = (input: object) => api.kubectl(["create", "-f", "-"], { input });
      const token = slurmTokenSecretObject(owner, credentials);

      it("it creates one and updates it", async () => {
        for (const object of [token, slurmTokenSecretObject(owner, undefined)]) {
          const { isDone, stderr } = await apply(object);
          expect(isDone, stderr).to.equal(true);
        }
        const { stdout } = await api.kubectl(["get", "secret", owner.name, "-o", "jsonpath={.data}"]);
        expect(stdout.trim()).to.match(/^(\{\})?$/);
      });

      it("it cannot take over a user's Secret, whichever type it specifies", async () => {
        const name = "theirs";
        const created = await createAsAdmin({
          apiVersion: "v1",
          kind: "Secret",
          metadata: { name, namespace: "default" },
          type: "Opaque",
          stringData: { password: "user-password-1" },
        });
        expect(created.isDone, created.stderr).to.equal(true);
        const as = (type: string) => ({ ...slurmTokenSecretObject({ ...owner, name }, credentials), type });
        for (const type of [token.type, "Opaque"]) {
          const { isDone, stdout, stderr } = await apply(as(type));
          expect(isDone).to.equal(false);
          expect(stdout + stderr).not.to.contain("user-password-1");
        }
      });

      const { metadata, data } = token;
      const crafted: readonly { readonly name: string; readonly object: object }[] = [
        { name: "other entries", object: { ...token, data: { ...data, NODE_OPTIONS: "eA==" } } },
        {
          name: "a foreign label",
          object: { ...token, metadata: { ...metadata, name: "l", labels: { "example.com/type": "x" } } },
        },
        {
          name: "a foreign annotation",
          object: {
            ...token,
            metadata: { ...metadata, name: "a", annotations: { "example.com/type": "x" } },
          },
        },
      ];
      for (const { name, object } of crafted)
        it(`it cannot create one with ${name}`, async () => {
          const owned = object as typeof token;
          const named = owned.metadata.ownerReferences.map((one) => ({ ...one, name: owned.metadata.name }));
          const { isDone, stderr } = await apply({
            ...owned,
            metadata: { ...owned.metadata, ownerReferences: named },
          });
          expect(isDone).to.equal(false);
          expect(stderr).to.contain("only the Secrets of SLURM's keys and of SlurmTokens");
        });

      it("it can still update one that a user has annotated", async () => {
        const marked = await api.kubectl(["annotate", "secret", owner.name, "example.com/note=theirs"]);
        expect(marked.isDone, marked.stderr).to.equal(true);
        const { isDone, stderr } = await apply(token);
        expect(isDone, stderr).to.equal(true);
      });

      it("it cannot create one that is not owned by the SlurmToken of that name", async () => {
        const { isDone, stderr } = await apply({
          ...token,
          metadata: { ...token.metadata, name: "another" },
        });
        expect(isDone).to.equal(false);
        expect(stderr).to.contain("only the Secrets of SLURM's keys and of SlurmTokens");
      });
    });

    it("it writes the endpoints of its own Service only", async () => {
      const apply = (input: object): Promise<KubectlResult> =>
        api.kubectl(["apply", "--server-side", "--force-conflicts", "-f", "-"], { ...operator, input });
      const slice = slurmRestEndpointsObject("10.86.0.1");
      const created = await apply(slice);
      expect(created.isDone, created.stderr).to.equal(true);
      const labels = { ...slice.metadata.labels, [SERVICE_LABEL]: "clusternode-operator" };
      for (const wrong of [
        { ...slice, metadata: { ...slice.metadata, labels } },
        { ...slice, ports: [{ name: "http", port: 6443, protocol: "TCP" }] },
      ]) {
        const { isDone, stderr } = await apply(wrong);
        expect(isDone).to.equal(false);
        expect(stderr).to.contain("only the EndpointSlice of its own Service");
      }
    });

    it("it creates the configuration with a server-side apply, which RBAC can limit by name", async () => {
      const apply = (name: string) =>
        api.kubectl(["apply", "--server-side", "--dry-run=server", "-f", "-"], {
          ...operator,
          input: { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace: NAMESPACE } },
        });
      const { isDone, stderr } = await apply(slurmConfigName(SLURM_CLUSTER_NAME));
      expect(isDone, stderr).to.equal(true);
      expect((await apply("slurm-other-config")).stderr).to.contain("forbidden");
    });

    it("these limits do not apply to an administrator, who can declare users", async () => {
      const { isDone, stderr } = await api.kubectl(["create", "--dry-run=server", "-f", "-"], {
        input: slurmCluster({ users: [{ name: "ada", uid: 2000 }] }),
      });
      expect(isDone, stderr).to.equal(true);
    });
  });

  it("admitted nodes and servers can read the keys, but an unknown node-agent cannot", async () => {
    const reads = async (as: { user: string; groups: string[] }) =>
      (await api.kubectl(["auth", "can-i", "get", KEYS, "-n", NAMESPACE], as)).stdout.trim();
    expect(await reads(asAgent("n-a"))).to.equal("yes");
    expect(await reads(asAgent("n-stranger"))).to.equal("no");
    expect(await reads(asServer)).to.equal("yes");
  });
});
