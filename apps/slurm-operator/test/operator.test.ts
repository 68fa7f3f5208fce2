import {
  ClusterNode,
  clusterNodeObject,
  ClusterUser,
  hasRestApi,
  JupyterHub,
  SoftwareEnvironment,
  type SoftwareEnvironmentObject,
  NAMESPACE,
  readSlurmConfig,
  readSlurmKeys,
  readSlurmLease,
  ROTATE_KEYS_ANNOTATION,
  SLURM_CLUSTER_NAME,
  SLURM_OPERATOR_NAME,
  slurmConfigName,
  slurmKeysName,
  slurmLeaseName,
  SLURM_REST_SERVICE,
  SLURM_TOKEN_API_VERSION,
  type ClusterNodeObject,
  type SlurmNodeStatus,
} from "@cluster-os/api";
import { KubeClient, microTime, resourceOfDefinition, RESOURCES } from "@cluster-os/kube";
import { KubeMetrics } from "@cluster-os/kube/metrics";
import { FakeApiServer } from "@cluster-os/kube/testing";
import { signToken } from "@cluster-os/slurm";
import { seededRng, silentLogger } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { createOperator } from "../src/operator.ts";
import { SLURM_CLUSTER } from "../src/context.ts";
import { SLURM_TOKEN } from "../src/token-reconciler.ts";

const CLUSTER_NODES = resourceOfDefinition<ClusterNodeObject>(ClusterNode);
const ENVIRONMENTS = resourceOfDefinition<SoftwareEnvironmentObject>(SoftwareEnvironment);
const JUPYTERHUBS = resourceOfDefinition(JupyterHub);
const ready = {
  type: "Ready",
  status: "True",
  reason: "Test",
  message: "",
  lastTransitionTime: "2026-01-01T00:00:00Z",
} as const;
const timeoutMs = 60_000;
const ADDRESSES: Readonly<Record<string, string>> = {
  "n-a": "10.86.0.1",
  "n-b": "10.86.0.2",
  "n-c": "10.86.0.3",
};

describe("slurm-operator on an in-memory API server", function () {
  this.timeout(300_000);
  const stop = new AbortController();
  const metrics = new KubeMetrics();
  let fake: FakeApiServer;
  let client: KubeClient;
  /** One operator replica on the first controller's node, and one on another node. */
  let first: Promise<void>;
  let second: Promise<void> | undefined;
  let renewals: NodeJS.Timeout;

  before(async () => {
    const own = [
      CLUSTER_NODES,
      SLURM_CLUSTER,
      SLURM_TOKEN,
      resourceOfDefinition(ClusterUser),
      JUPYTERHUBS,
      ENVIRONMENTS,
    ];
    fake = await FakeApiServer.start([...own, ...Object.values(RESOURCES)] as never);
    for (const name of ["n-a", "n-b", "n-c"]) report(name, {});
    client = new KubeClient(fake.connection, { userAgent: "test", timeoutMs });
    first = replicaOn("n-a", metrics);
    // Renews the Lease as the holder's node-agent would.
    renewals = setInterval(() => {
      const key = `${NAMESPACE}/${slurmLeaseName(SLURM_CLUSTER_NAME)}`;
      const spec = { renewTime: microTime(Date.now()) };
      if (fake.world.at("leases").has(key)) fake.world.mergePatch("leases", key, { spec });
    }, 500);
  });

  after(async () => {
    clearInterval(renewals);
    stop.abort();
    await Promise.all([first, second]);
    client[Symbol.dispose]();
    await fake[Symbol.asyncDispose]();
  });

  function replicaOn(node: string, kubeMetrics: KubeMetrics): Promise<void> {
    const operator = createOperator({
      client,
      metrics: kubeMetrics,
      identity: `on ${node}`,
      node,
      listen: { port: 0, host: "127.0.0.1" },
      onLost: () => undefined,
      clock: systemClock,
      rng: seededRng(3),
      logger: silentLogger,
    });
    return operator.run(stop.signal);
  }

  function report(name: string, slurm: SlurmNodeStatus): void {
    const status = {
      capabilities: { cpu: 4, memory: "8192Mi", gpus: 0 },
      addresses: [{ type: "Mesh", address: ADDRESSES[name] ?? "" }],
      conditions: [ready],
      slurm,
    } as const;
    const { world } = fake;
    if (world.at("clusternodes").has(name))
      world.mergePatch("clusternodes", name, { status }, { subresource: "status" });
    else world.create("clusternodes", { ...clusterNodeObject(name), status });
  }

  const inNamespace = (name: string) => ({ name, namespace: NAMESPACE });
  const keys = async () =>
    readSlurmKeys(await client.find(RESOURCES.secret, inNamespace(slurmKeysName(SLURM_CLUSTER_NAME))));
  const lease = async () =>
    readSlurmLease(await client.find(RESOURCES.lease, inNamespace(slurmLeaseName(SLURM_CLUSTER_NAME))));
  const cluster = () => client.find(SLURM_CLUSTER, { name: SLURM_CLUSTER_NAME });

  it("creates the default SlurmCluster with a configuration, a key and a controller", async () => {
    const found = await waitFor(lease, { what: "a controller", timeoutMs });
    expect(found).to.deep.include({
      epoch: 1,
      holder: "n-a",
      replicas: ["n-a", "n-b", "n-c"],
      mayFound: true,
    });
    // The controller is nominated first. The rest follows in the same reconcile pass.
    const created = await waitFor(keys, { what: "a key", timeoutMs });
    expect(created.current.generation).to.equal(1);
    const ref = inNamespace(slurmConfigName(SLURM_CLUSTER_NAME));
    const config = await waitFor(async () => readSlurmConfig(await client.find(RESOURCES.configMap, ref)), {
      what: "a configuration",
      timeoutMs,
    });
    expect(Object.keys(config.nodes)).to.deep.equal(["n-a", "n-b", "n-c"]);
  });

  it("drains nodes that lack a software environment, until they mount it or it is deleted", async () => {
    const { world } = fake;
    const id = "1".repeat(16);
    const reportImage = (name: string, state: string) =>
      world.mergePatch(
        "clusternodes",
        name,
        { status: { environments: { images: [{ id, state }] } } },
        { subresource: "status" },
      );
    const drains = (count: number) =>
      waitFor(
        async () => {
          const found = (await cluster())?.status?.drains ?? [];
          return found.length === count ? found.map(({ node, reason }) => `${node} ${reason}`) : undefined;
        },
        { what: `${count} drains`, timeoutMs },
      );
    reportImage("n-a", "Mounted");
    reportImage("n-b", "Failed");
    const metadata = { name: "science", finalizers: ["example.org/keep"] };
    const science = {
      apiVersion: "cluster-os.dev/v1alpha1",
      kind: "SoftwareEnvironment",
      metadata,
      status: { id },
    };
    world.create("softwareenvironments", science);
    expect((await drains(2)).join()).to.match(
      /^n-b .*not mounted the environment science,n-c .*needs the package/,
    );
    reportImage("n-b", "Mounted");
    expect((await drains(1)).join()).to.match(/^n-c /);
    await client.delete(ENVIRONMENTS, metadata);
    await drains(0);
  });

  it("is Ready once the nodes report a running controller", async () => {
    const status = await waitFor(async () => (await cluster())?.status?.config, {
      what: "a hash",
      timeoutMs,
    });
    const nodes = { total: 3, available: 3, down: 0, drained: 0 };
    const replica = { epoch: 1, sequence: 1 };
    const jobs = { running: 0, pending: 0 };
    const own = {
      configHash: status.hash,
      controller: { epoch: 1, running: true, replica, replicatedSequence: replica.sequence, nodes, jobs },
    };
    report("n-a", { keyGenerations: { current: 1 }, ...own });
    for (const name of ["n-b", "n-c"])
      report(name, { keyGenerations: { current: 1 }, controller: { epoch: 1, running: false, replica } });
    await waitFor(
      async () => {
        const conditions = (await cluster())?.status?.conditions ?? [];
        return conditions.length === 6 && conditions.every((condition) => condition.status === "True");
      },
      { what: "all conditions", timeoutMs },
    );
    // After a conflict with a renewal, the Lease is written slightly later.
    await waitFor(async () => (await lease())?.mayFound === false, {
      what: "the Lease to disallow bootstrapping",
      timeoutMs,
    });
    const scraped = await metrics.registry.metrics();
    expect(scraped).to.include('cluster_os_slurm_condition{condition="Ready"} 1\n');
    expect(scraped).to.include('cluster_os_slurm_nodes{state="available"} 3\n');
  });

  it("does not reconcile on each renewal of the Lease", async () => {
    const reconcileCount = async () => {
      const scraped = await metrics.registry.metrics();
      const counts = scraped.matchAll(
        /^controller_runtime_reconcile_total\{controller="slurmcluster".* (\d+)$/gm,
      );
      return [...counts].reduce((sum, [, count]) => sum + Number(count), 0);
    };
    const renewed = async () => (await lease())?.renewTime ?? "";
    const before = await reconcileCount();
    expect(before).to.be.above(0);
    for (let times = 0; times < 6; times += 1) {
      const last = await renewed();
      await waitFor(async () => (await renewed()) !== last, { what: "a renewal", timeoutMs });
    }
    // A pass may be due for another reason, such as the check at the Lease's expected expiry.
    expect((await reconcileCount()) - before).to.be.below(3);
  });

  describe("SLURM's REST API", () => {
    const ref = { name: "ada", namespace: "default" };
    const stateOf = async (reason: string) => {
      const token = await client.find(SLURM_TOKEN, ref);
      return token?.status?.conditions?.[0]?.reason === reason && token.status;
    };
    const secretData = async () => (await client.find(RESOURCES.secret, ref))?.data ?? {};
    const set = (spec: object) => client.patch(SLURM_CLUSTER, { name: SLURM_CLUSTER_NAME }, { spec });

    it("issues no token and creates no Secret while it is disabled", async () => {
      const spec = { user: "ada" };
      await client.create(SLURM_TOKEN, {
        apiVersion: SLURM_TOKEN_API_VERSION,
        kind: "SlurmToken",
        metadata: ref,
        spec,
      });
      await waitFor(() => stateOf("RestDisabled"), { what: "the reason", timeoutMs });
      expect(await client.find(RESOURCES.secret, ref)).to.equal(undefined);
    });

    it("has its endpoint on the controller's node, and issues a token to a declared user", async () => {
      await set({ rest: { enabled: true }, users: [{ name: "ada", uid: 2000 }] });
      await waitFor(() => stateOf("KeyPending"), {
        what: "a token whose key is pending",
        timeoutMs,
      });
      const { node = "", epoch = 0 } = (await cluster())?.status?.activeController ?? {};
      const tokenKeyGeneration = (await keys())?.current.generation ?? expect.fail("no keys");
      report(node, { controller: { epoch, running: true, tokenKeyGeneration } });
      const status = await waitFor(() => stateOf("Issued"), { what: "a token", timeoutMs });
      expect(status.keyGeneration).to.equal(tokenKeyGeneration);
      const { SLURM_JWT: jwt = "", SLURM_USER_NAME: user = "" } = await secretData();
      expect(Buffer.from(user, "base64").toString()).to.equal("ada");
      const claims = {
        user: "ada",
        issuedAt: Date.parse(status.issuedAt ?? "") / 1000,
        expiresAt: Date.parse(status.expiresAt ?? "") / 1000,
      };
      const { jwt: key } = (await keys()) ?? expect.fail("no keys");
      expect(Buffer.from(jwt, "base64").toString()).to.equal(signToken(claims, key));
      const where = await waitFor(
        async () => {
          const slice = await client.find(RESOURCES.endpointSlice, inNamespace(SLURM_REST_SERVICE));
          return slice?.endpoints?.[0]?.addresses;
        },
        { what: "endpoints", timeoutMs },
      );
      expect(where).to.deep.equal([ADDRESSES[(await lease())?.holder ?? ""]]);
    });

    it("withdraws the token of a removed user", async () => {
      await set({ users: [] });
      await waitFor(() => stateOf("UserUnknown"), { what: "the reason", timeoutMs });
      expect(await secretData()).to.deep.equal({});
      await set({ users: [{ name: "ada", uid: 2000 }] });
      await waitFor(() => stateOf("Issued"), { what: "a token", timeoutMs });
      expect(await secretData()).to.include.keys("SLURM_JWT", "SLURMRESTD_URL");
    });

    it("has no endpoint while it is disabled", async () => {
      await set({ rest: { enabled: false } });
      const slice = () => client.get(RESOURCES.endpointSlice, inNamespace(SLURM_REST_SERVICE));
      await waitFor(async () => (await slice()).endpoints?.length === 0, { what: "no endpoints", timeoutMs });
    });

    it("runs while a JupyterHub exists, without a change to the SlurmCluster", async () => {
      const becomes = (isOn: boolean) => async () => {
        const map = await client.get(RESOURCES.configMap, inNamespace(slurmConfigName(SLURM_CLUSTER_NAME)));
        const slice = await client.get(RESOURCES.endpointSlice, inNamespace(SLURM_REST_SERVICE));
        const config = readSlurmConfig(map) ?? expect.fail("no configuration");
        return hasRestApi(config) === isOn && slice.endpoints?.length === Number(isOn);
      };
      const metadata = { name: "default" };
      await client.create(JUPYTERHUBS, {
        apiVersion: "cluster-os.dev/v1alpha1",
        kind: "JupyterHub",
        metadata,
      });
      await waitFor(becomes(true), { what: "the REST API", timeoutMs });
      await waitFor(() => stateOf("Issued"), { what: "a token", timeoutMs });
      expect((await cluster())?.spec).to.deep.include({ rest: { enabled: false } });
      await client.delete(JUPYTERHUBS, metadata);
      await waitFor(becomes(false), { what: "the end of the REST API", timeoutMs });
    });
  });

  it("rotates the key on request: stages it, waits for all nodes and schedules the switch", async () => {
    const annotations = { [ROTATE_KEYS_ANNOTATION]: "1" };
    await client.patch(SLURM_CLUSTER, { name: SLURM_CLUSTER_NAME }, { metadata: { annotations } });
    const staged = await waitFor(async () => (await keys())?.next, { what: "the next key", timeoutMs });
    expect(staged.generation).to.equal(2);
    for (const name of ["n-a", "n-b"]) report(name, { keyGenerations: { current: 1, next: 2 } });
    expect((await keys())?.switchAt).to.equal(undefined);
    report("n-c", { keyGenerations: { current: 1, next: 2 } });
    await waitFor(async () => (await keys())?.switchAt, { what: "the switch time", timeoutMs });
    for (const name of ["n-a", "n-b", "n-c"]) report(name, { keyGenerations: { current: 2 } });
    await waitFor(async () => (await keys())?.current.generation === 2, { what: "the promotion", timeoutMs });
  });

  it("hands over leadership if it runs on the controller's node", async () => {
    expect((await lease())?.holder).to.equal("n-a");
    const leader = async () =>
      (await client.get(RESOURCES.lease, inNamespace(SLURM_OPERATOR_NAME))).spec?.holderIdentity;
    expect(await leader()).to.equal("on n-a");
    second = replicaOn("n-b", new KubeMetrics());
    await first;
    expect(await leader()).to.equal("on n-b");
  });

  it("starts a new epoch when the holder releases its Lease", async () => {
    const { metadata } = await client.get(RESOURCES.lease, inNamespace(slurmLeaseName(SLURM_CLUSTER_NAME)));
    await client.patch(
      RESOURCES.lease,
      { ...metadata, namespace: NAMESPACE },
      { spec: { holderIdentity: "" } },
    );
    const found = await waitFor(
      async () => {
        const now = await lease();
        return now?.epoch === 2 && now.holder !== undefined ? now : undefined;
      },
      { what: "the next epoch", timeoutMs },
    );
    expect(found.replicas).to.deep.equal(["n-a", "n-b", "n-c"]);
  });

  it("nominates another node when the Lease expires", async () => {
    const before = await lease();
    clearInterval(renewals);
    const found = await waitFor(
      async () => {
        const now = await lease();
        return now && before && now.epoch > before.epoch ? now : undefined;
      },
      { what: "another epoch", timeoutMs },
    );
    expect(found.holder).not.to.equal(before?.holder);
  });
});
