import {
  AUTOPILOT_PAUSE_ANNOTATION,
  ClusterGroup,
  ClusterNode,
  clusterNodeObject,
  ClusterUser,
  findCondition,
  readStorageSecret,
  revocationObject,
  ROLES_OBJECT,
  SharedFilesystem,
  SlurmCluster,
  StorageNodeSpec,
  storageSecretData,
  type SharedFilesystemObject,
  type StorageNodeStatus,
} from "@cluster-os/api";
import { KubeClient, resourceOfDefinition, RESOURCES, type Secret } from "@cluster-os/kube";
import { KubeMetrics } from "@cluster-os/kube/metrics";
import { FakeApiServer } from "@cluster-os/kube/testing";
import { seededRng, silentLogger } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { createContext } from "../../src/operator.ts";
import { addStorageControllers } from "../../src/storage/index.ts";
import { CLAIMS, STORAGE_CLASSES, VOLUMES } from "../../src/volumes/objects.ts";

const NAMES = ["n-a", "n-b", "n-c"];
const STARTING: StorageNodeStatus = { mount: { state: "Starting" } };

describe("the storage controller on an API server in memory", function () {
  this.timeout(300_000);
  const stop = new AbortController();
  const metrics = new KubeMetrics();
  let fake: FakeApiServer;
  let client: KubeClient;
  let running: Promise<void>;

  const secret = (name: string) => fake.world.at("secrets").get(`cluster-os/${name}`) as Secret | undefined;
  const specOf = (name: string) => readStorageSecret(secret(`storage-node-${name}`), StorageNodeSpec);
  const filesystem = () =>
    fake.world.at("sharedfilesystems").get("default") as SharedFilesystemObject | undefined;
  const reason = () => findCondition(filesystem()?.status?.conditions, "Ready")?.reason;
  const until = (what: string, check: () => unknown) =>
    waitFor(() => Boolean(check()), { what, timeoutMs: 60_000 });

  function reportAsLeader(): void {
    const { fsid, osd } = specOf("n-a")!;
    const cluster = {
      ...{
        observedAt: new Date().toISOString(),
        created: true,
        available: true,
        health: "HEALTH_OK",
        messages: [],
      },
      ...{
        capacityBytes: 2 ** 31,
        usedBytes: 2 ** 20,
        replicas: 1,
        redundant: false,
        nearFull: false,
        full: false,
      },
      quorum: ["n-a"],
      osds: [
        { node: "n-a", uuid: osd!.uuid, id: 0, up: true, in: true, okToStop: false, safeToDestroy: false },
      ],
      removed: [],
    };
    const storage = { ...STARTING, fsid, monitor: "InQuorum", cluster };
    fake.world.mergePatch("clusternodes", "n-a", { status: { storage } }, { subresource: "status" });
  }

  before(async () => {
    const own = [ClusterGroup, ClusterNode, ClusterUser, SharedFilesystem, SlurmCluster].map((definition) =>
      resourceOfDefinition(definition),
    );
    fake = await FakeApiServer.start([
      ...own,
      CLAIMS,
      VOLUMES,
      STORAGE_CLASSES,
      ...Object.values(RESOURCES),
    ] as never);
    for (const [at, name] of NAMES.entries()) {
      const status = {
        addresses: [{ type: "Mesh", address: `10.86.0.${at + 1}` }],
        conditions: [{ type: "Ready", status: "True" }],
        storage: STARTING,
      };
      fake.world.create("clusternodes", { ...clusterNodeObject(name), status });
    }
    client = new KubeClient(fake.connection, { timeoutMs: 60_000 });
    const context = createContext({
      client,
      metrics,
      identity: "test",
      listen: { port: 0, host: "127.0.0.1" },
      onLost: () => undefined,
      clock: systemClock,
      rng: seededRng(3),
      logger: silentLogger,
    });
    addStorageControllers(context);
    running = context.manager.run(stop.signal);
  });

  after(async () => {
    stop.abort();
    await running;
    client[Symbol.dispose]();
    await fake[Symbol.asyncDispose]();
  });

  it("creates the default resource and a Secret for each node", async () => {
    await until("the creation", () => reason() === "Creating");
    expect(NAMES.map((name) => specOf(name)?.founder)).to.deep.equal(["n-a", "n-a", "n-a"]);
    expect(specOf("n-b")).not.to.have.any.keys("monitorKey", "members", "osd");
  });

  it("grows on Ceph's report, and shows it in the status and the metrics", async () => {
    reportAsLeader();
    await until("Ready", () => reason() === "Available");
    expect(specOf("n-c")).to.have.property("osd");
    expect(filesystem()?.status).to.include({ capacity: "2Gi", used: "1Mi", replicas: 1 });
    expect(await metrics.registry.metrics()).to.include(`cluster_os_storage_capacity_bytes ${2 ** 31}`);
  });

  it("names a slow disk in the status and a metric, while its node reports it", async () => {
    const problem = { disk: "/dev/sdb (WD20, 2 TB, serial X1)", reason: "Slow" };
    const report = (storage: object) =>
      fake.world.mergePatch("clusternodes", "n-b", { status: { storage } }, { subresource: "status" });
    report({ diskProblems: [problem] });
    await until("the disk", () => filesystem()?.status?.diskProblems);
    expect(filesystem()?.status?.diskProblems).to.deep.equal([{ node: "n-b", ...problem }]);
    expect(await metrics.registry.metrics()).to.include(
      `cluster_os_storage_disk_problem{node="n-b",disk="${problem.disk}",reason="Slow"} 1`,
    );
    report({ stale: true });
    await until("no disk", () => !filesystem()?.status?.diskProblems);
    expect(await metrics.registry.metrics()).not.to.include("cluster_os_storage_disk_problem{");
    report({ stale: null, diskProblems: null });
  });

  it("gives Ceph larger caches only while SLURM reserves them", async () => {
    const capabilities = { memory: "32Gi" };
    for (const name of NAMES)
      fake.world.mergePatch("clusternodes", name, { status: { capabilities } }, { subresource: "status" });
    expect(specOf("n-a")).not.to.have.property("caches");
    const type = { apiVersion: "cluster-os.dev/v1alpha1", kind: "SlurmCluster" };
    fake.world.create("slurmclusters", {
      ...type,
      metadata: { name: "default" },
      status: { storageCaches: "Scaled" },
    });
    await until("the caches", () => specOf("n-a")?.caches?.mdsMib === 768);
    fake.world.mergePatch("slurmclusters", "default", { spec: { resources: { memoryPercent: 75 } } });
    await until("the smallest caches", () => !specOf("n-a")?.caches);
  });

  it("lets one node restart an outdated daemon, unless autopilot is paused", async () => {
    const restart = { unit: "cluster-os-ceph-mon.service", installed: "18.2.8-1" };
    const report = (name: string, outdated: unknown[]) => {
      const storage = { ceph: { installed: restart.installed, outdated } };
      fake.world.mergePatch("clusternodes", name, { status: { storage } }, { subresource: "status" });
    };
    const restarts = () => findCondition(filesystem()?.status?.conditions, "DaemonsCurrent")?.reason;
    reportAsLeader();
    for (const name of NAMES) report(name, [{ type: "mon", unit: restart.unit }]);
    await until("the restart slot", () => restarts() === "Restarting");
    expect(NAMES.map((name) => specOf(name)?.restart)).to.deep.equal([restart, undefined, undefined]);
    const annotations = { [AUTOPILOT_PAUSE_ANNOTATION]: "" };
    const metadata = { name: ROLES_OBJECT, namespace: "cluster-os", annotations };
    fake.world.create("configmaps", { apiVersion: "v1", kind: "ConfigMap", metadata });
    await until("the pause", () => restarts() === "Paused");
    expect(specOf("n-a")).not.to.have.property("restart");
    for (const name of NAMES) report(name, []);
    await until("the end", () => restarts() === "Current");
  });

  it("keeps the file system when the resource is deleted", async () => {
    const before = specOf("n-a");
    reportAsLeader();
    fake.world.delete("sharedfilesystems", "default");
    await until("the resource", () => reason() === "Available");
    expect(specOf("n-a")).to.deep.equal(before);
  });

  it("queries a monitor for a lost state, and deletes the request afterwards", async () => {
    const desired = specOf("n-a")!;
    reportAsLeader();
    fake.world.delete("secrets", "cluster-os/storage-state");
    await until("the request", () => secret("storage-recovery-n-a") && reason() === "Recovering");
    expect(filesystem()?.status?.nodes?.[0]).to.include({ name: "n-a", holdsLastCopy: true });
    const data = storageSecretData({ fsid: desired.fsid, monitorKey: desired.monitorKey, desired });
    fake.world.mergePatch("secrets", "cluster-os/storage-recovery-n-a", { data });
    await until("the adoption", () => secret("storage-state") && !secret("storage-recovery-n-a"));
    expect(specOf("n-a")).to.deep.equal(desired);
  });

  it("takes a revoked node's Secret and key, and puts no key into the status or an event", async () => {
    const { clientKey, monitorKey } = specOf("n-a")!;
    const revocation = {
      nodeName: "n-c",
      nodeId: "",
      revokedAt: 0,
      retiredJoinKeys: [],
      wasServer: false,
      decidedBy: "",
    };
    fake.world.create("configmaps", revocationObject(revocation));
    const shown = () => JSON.stringify([filesystem(), ...fake.world.at("events").values()]);
    await until("the revocation", () => !secret("storage-node-n-c") && shown().includes("NodeRevoked"));
    expect(specOf("n-a")?.members?.at(-1))
      .to.include({ state: "revoked" })
      .and.not.have.property("clientKey");
    expect(shown()).not.to.include(clientKey).and.not.include(monitorKey);
  });
});
