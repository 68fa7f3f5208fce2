import { Controller } from "@cluster-os/reconcile/drivers";
import { seededRng, silentLogger } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { feed, Informer, KubeClient, LeaderElector, Manager, RESOURCES, type Lease } from "../src/index.ts";
import { KubeMetrics } from "../src/manager/metrics.ts";
import { FakeApiServer, NO_FAULTS } from "./fake/index.ts";

describe("manager with caches that sync late", () => {
  it("starts no controller after it was stopped", async () => {
    const { promise, resolve } = Promise.withResolvers<void>();
    const informer = { hasSynced: false, synced: () => promise, start: () => {}, stop: async () => {} };
    let starts = 0;
    const controller = { name: "c", isHealthy: true, start: () => void (starts += 1), stop: async () => {} };
    const stop = new AbortController();
    const manager = new Manager({ logger: silentLogger });
    manager.addInformer({ ...informer, resource: { plural: "things" } }).addController(controller);
    const running = manager.run(stop.signal);
    stop.abort();
    resolve();
    await running;
    expect(starts).to.equal(0);
  });
});

const common = { clock: systemClock, rng: seededRng(1), logger: silentLogger };

describe("manager", () => {
  let fake: FakeApiServer;
  let metrics: KubeMetrics;
  let client: KubeClient;
  let stop: AbortController;
  let manager: Manager;
  let running: Promise<void>;
  let steps: string[];
  let reconcile: (key: string, signal: AbortSignal) => Promise<void>;

  beforeEach(async () => {
    fake = await FakeApiServer.start([RESOURCES.configMap, RESOURCES.lease]);
    metrics = new KubeMetrics();
    client = new KubeClient(fake.connection, { onRequest: metrics.onRequest });
    stop = new AbortController();
    steps = [];
    reconcile = async (key) => void steps.push(key);
    fake.world.create("configmaps", {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "a", namespace: "n" },
    });
  });
  afterEach(async () => {
    stop.abort();
    await running;
    client[Symbol.dispose]();
    await fake[Symbol.asyncDispose]();
  });

  /** The default timeouts are long enough for a busy host. Tests of the timeouts pass shorter ones. */
  function start(
    { timeoutMs, stuckAfterMs } = { timeoutMs: 8000, stuckAfterMs: 8000 },
    hasColdStandby = false,
  ): void {
    const informer = new Informer({
      client,
      resource: RESOURCES.configMap,
      ...common,
      metrics: metrics.informers,
    });
    const controller = new Controller({
      name: "maps",
      reconcile: (key, signal) => reconcile(key, signal),
      timeoutMs,
      stuckAfterMs,
      metrics: metrics.ofController("maps"),
      ...common,
    });
    feed(informer, controller);
    const elector = new LeaderElector({
      client,
      namespace: "n",
      name: "l",
      identity: "me",
      onLost: (error) => steps.push(error.message),
      times: { leaseMs: 12_000, renewDeadlineMs: 8000, retryMs: 60 },
      ...common,
    });
    manager = new Manager({
      logger: silentLogger,
      elector,
      hasColdStandby,
      metrics,
      listen: { port: 0, host: "127.0.0.1" },
      graceMs: 5000,
    });
    running = manager.addInformer(informer).addController(controller).run(stop.signal);
  }
  const get = async (path: string) => {
    const response = await fetch(`http://127.0.0.1:${manager.port}${path}`);
    return { status: response.status, text: await response.text() };
  };
  const until = (what: string, check: () => boolean | Promise<boolean>) =>
    waitFor(async () => await check(), { what, timeoutMs: 8000, everyMs: 5 });
  const holder = () => (fake.world.get("leases", "n/l") as unknown as Lease).spec?.holderIdentity;

  it("syncs caches, wins the election, reconciles and shuts down", async () => {
    fake.faults = {
      ...NO_FAULTS,
      request: (verb) => (verb === "list" ? { kind: "status", code: 500 } : undefined),
    };
    start();
    await until("a server", () => manager.port !== undefined);
    expect(await get("/readyz")).to.deep.equal({
      status: 503,
      text: "the cache of configmaps is not synced\n",
    });
    expect(await get("/healthz")).to.deep.equal({ status: 200, text: "ok\n" });
    expect(steps).to.deep.equal([]);
    fake.faults = NO_FAULTS;
    await until("a reconcile", () => steps.length > 0);
    expect([steps, holder()]).to.deep.equal([["n/a"], "me"]);
    expect(await get("/readyz")).to.deep.equal({ status: 200, text: "ok\n" });
    expect((await get("/elsewhere")).status).to.equal(404);
    stop.abort();
    await running;
    expect([steps, holder(), fake.openWatches]).to.deep.equal([["n/a"], "", 0]);
  });

  it("starts nothing if it is stopped before it leads", async () => {
    const spec = { holderIdentity: "another", leaseDurationSeconds: 15 };
    const metadata = { name: "l", namespace: "n" };
    fake.world.create("leases", { apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata, spec });
    start();
    await until("readiness", async () => (await get("/readyz").catch(() => ({ status: 0 }))).status === 200);
    stop.abort();
    await running;
    expect([steps, holder()]).to.deep.equal([[], "another"]);
  });

  it("a cold standby is ready without caches, and fills them before it reconciles", async () => {
    const spec = { holderIdentity: "another", leaseDurationSeconds: 60 };
    const metadata = { name: "l", namespace: "n" };
    fake.world.create("leases", { apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata, spec });
    start(undefined, true);
    await until("readiness", async () => (await get("/readyz").catch(() => ({ status: 0 }))).status === 200);
    expect((await get("/metrics")).text).not.to.contain('resource="configmaps"');
    expect((await get("/metrics")).text).to.contain('leader_election_master_status{name="l"} 0');
    fake.world.mergePatch("leases", "n/l", { spec: { holderIdentity: "" } });
    await until("a reconcile", () => steps.length > 0);
    expect([steps, holder(), manager.missing()]).to.deep.equal([["n/a"], "me", []]);
  });

  it("exposes metrics under the standard names", async () => {
    start();
    await until("a reconcile", () => steps.length > 0);
    await until("its count", async () => (await get("/metrics")).text.includes('result="success"'));
    const { text } = await get("/metrics");
    for (const line of [
      'controller_runtime_reconcile_total{controller="maps",result="success"} 1',
      'workqueue_adds_total{name="maps"} 1',
      'workqueue_depth{name="maps"} 0',
      'leader_election_master_status{name="l"} 1',
      'cluster_os_informer_lists_total{resource="configmaps"} 1',
    ])
      expect(text).to.contain(line);
    expect(text)
      .to.match(/rest_client_requests_total\{[^}]*code="200"[^}]*\}/)
      .and.match(/reconcile_time_seconds_bucket/);
  });

  it("fails /healthz while a reconcile ignores its abort signal", async () => {
    // The reconcile blocks until `stuck` resolves. It counts as failed, and is retried.
    const stuck = Promise.withResolvers<void>();
    reconcile = () => stuck.promise;
    start({ timeoutMs: 50, stuckAfterMs: 50 });
    await until(
      "a failing /healthz",
      async () => (await get("/healthz").catch(() => ({ status: 0 }))).status === 503,
    );
    expect((await get("/healthz")).text).to.equal("controller maps is stuck\n");
    stuck.resolve();
    await until("health", async () => (await get("/healthz")).status === 200);
  });

  it("finishes a running reconcile before it releases the Lease", async () => {
    const order: string[] = [];
    reconcile = async () => {
      order.push(`started, ${holder()} leads`);
      await new Promise((resolve) => setTimeout(resolve, 30));
      order.push(`ended, ${holder()} leads`);
    };
    start();
    await until("a reconcile", () => order.length > 0);
    stop.abort();
    await running;
    expect([order, holder()]).to.deep.equal([["started, me leads", "ended, me leads"], ""]);
  });
});
