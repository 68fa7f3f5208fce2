import { seededRng, silentLogger } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { KubeError } from "../src/client/error.ts";
import {
  anyOf,
  controllerKey,
  deletionStarted,
  feed,
  generationChanged,
  Informer,
  KubeClient,
  labelsChanged,
  RESOURCES,
  type AnyObject,
  type Change,
  type ConfigMap,
  type InformerOptions,
} from "../src/index.ts";
import {
  BACKOFF,
  isSeen,
  planNext,
  STALE_LISTS,
  type InformerAction,
  type ActionResult,
} from "../src/informer/plan.ts";
import { FakeApiServer, NO_FAULTS, type RequestFault, type WatchFault } from "./fake/index.ts";

describe("an informer's next action", () => {
  const error = (status: number | undefined, retryAfterMs?: number): KubeError =>
    new KubeError("", { status, retryAfterMs });
  const table: readonly {
    readonly name: string;
    readonly action: InformerAction;
    readonly result: ActionResult;
    readonly failures?: number;
    readonly isAuditDue?: boolean;
    readonly expected: readonly [InformerAction, number, number];
  }[] = [
    { name: "watches after a list", action: "list", result: "done", expected: ["watch", 0, 0] },
    {
      name: "retains the failure count after a successful list",
      action: "list",
      result: "done",
      failures: 3,
      expected: ["watch", 0, 3],
    },
    {
      name: "watches again after a watch ends cleanly",
      action: "watch",
      result: "done",
      failures: 3,
      expected: ["watch", 0, 0],
    },
    {
      name: "audits when an audit is due",
      action: "watch",
      result: "done",
      isAuditDue: true,
      expected: ["audit", 0, 0],
    },
    {
      name: "watches after an audit",
      action: "audit",
      result: "done",
      isAuditDue: true,
      expected: ["watch", 0, 0],
    },
    {
      name: "backs off after a stalled watch",
      action: "watch",
      result: "stalled",
      expected: ["watch", 100, 1],
    },
    {
      name: "retries a broken watch quickly",
      action: "watch",
      result: error(undefined),
      expected: ["watch", 100, 1],
    },
    {
      name: "backs off further after the third failure",
      action: "watch",
      result: error(500),
      failures: 2,
      expected: ["watch", 400, 3],
    },
    {
      name: "lists at once after a watch has expired",
      action: "watch",
      result: error(410),
      expected: ["list", 0, 1],
    },
    {
      name: "backs off after a second expiry",
      action: "watch",
      result: error(410),
      failures: 1,
      expected: ["list", 200, 2],
    },
    {
      name: "restarts a list whose continue token has expired",
      action: "list",
      result: error(410),
      expected: ["list", 0, 1],
    },
    { name: "retries a failed list", action: "list", result: error(503), expected: ["list", 100, 1] },
    { name: "retries a stale list", action: "list", result: "stale", expected: ["list", 100, 1] },
    { name: "honors Retry-After", action: "watch", result: error(429, 7000), expected: ["watch", 7000, 1] },
    {
      name: "uses the backoff if it is longer than Retry-After",
      action: "list",
      result: error(429, 1),
      failures: 1,
      expected: ["list", 200, 2],
    },
    {
      name: "audits when an audit is due, even after a broken watch",
      action: "watch",
      result: error(undefined),
      isAuditDue: true,
      expected: ["audit", 100, 1],
    },
    {
      name: "does not audit an overloaded server",
      action: "watch",
      result: error(503),
      isAuditDue: true,
      expected: ["watch", 100, 1],
    },
    {
      name: "watches after a failed audit",
      action: "audit",
      result: error(500),
      expected: ["watch", 100, 1],
    },
    {
      name: "lists after an audit of a compacted version",
      action: "audit",
      result: error(410),
      expected: ["list", 0, 1],
    },
  ];
  const rng = { fraction: () => 1, bytes: () => new Uint8Array() };
  for (const { name, action, result, failures = 0, isAuditDue = false, expected } of table)
    it(name, () => {
      const next = planNext(action, result, { failures, isAuditDue, backoff: BACKOFF }, rng);
      expect([next.action, next.afterMs, next.failures]).to.deep.equal(expected);
    });

  it("compares versions as integers of any length", () => {
    const cases = [
      ["9", "10", true],
      ["10", "9", false],
      ["10", "10", true],
      ["12345678901234567890", "12345678901234567891", true],
      ["a", "b", false],
      [undefined, "1", false],
    ] as const;
    for (const [version, seen, expected] of cases)
      expect(isSeen(version, seen), `${version} ${seen}`).to.equal(expected);
  });
});

describe("informer", () => {
  let fake: FakeApiServer;
  let client: KubeClient;
  let informer: Informer<ConfigMap>;
  let changes: string[];
  let missed: number;

  beforeEach(async () => {
    fake = await FakeApiServer.start([RESOURCES.configMap]);
    client = new KubeClient(fake.connection);
    for (const name of ["a", "b", "c"]) create(name);
    missed = 0;
    informer = createInformer({});
  });
  afterEach(async () => {
    await informer.stop();
    client[Symbol.dispose]();
    await fake[Symbol.asyncDispose]();
  });

  const common = { clock: systemClock, rng: seededRng(1), logger: silentLogger };
  function createInformer(options: Partial<InformerOptions<ConfigMap>>): Informer<ConfigMap> {
    const created = new Informer({
      client,
      resource: RESOURCES.configMap,
      pageSize: 2,
      indexers: { value: ({ data }) => Object.values(data ?? {}) },
      metrics: { listed: () => {}, failed: () => {}, missed: (_, count) => void (missed += count) },
      ...common,
      ...options,
    });
    changes = [];
    created.store.onChange(({ kind, object }) => changes.push(`${kind} ${object.metadata.name}`));
    return created;
  }
  function create(name: string, data: Record<string, string> = {}): void {
    const metadata = { name, namespace: "default" };
    fake.world.create("configmaps", { apiVersion: "v1", kind: "ConfigMap", metadata, data });
  }
  const patch = (name: string, value: string): void =>
    void fake.world.mergePatch("configmaps", `default/${name}`, { data: { value } });
  const remove = (name: string): void => void fake.world.delete("configmaps", `default/${name}`);
  const started = async (): Promise<void> => {
    informer.start();
    await informer.synced();
    await waitFor(() => fake.openWatches === 1, { what: "the watch", timeoutMs: 8000, everyMs: 2 });
  };
  const seen = (key: string, value: string) =>
    waitFor(() => informer.store.get(`default/${key}`)?.data?.["value"] === value, {
      what: `${key} = ${value}`,
      timeoutMs: 8000,
      everyMs: 2,
    });
  /** Injects a fault into the next request with this verb. */
  const failNext = (verb: string, fault: RequestFault): void => {
    fake.faults = {
      ...NO_FAULTS,
      request: (requested) => {
        if (requested !== verb) return undefined;
        fake.faults = NO_FAULTS;
        return fault;
      },
    };
  };

  it("lists in pages, then follows changes", async () => {
    expect(informer.hasSynced).to.equal(false);
    await started();
    expect(informer.hasSynced).to.equal(true);
    expect(fake.requests.get("list")).to.equal(2);
    patch("a", "1");
    remove("b");
    create("d", { value: "1" });
    await seen("d", "1");
    expect(changes).to.deep.equal(["added a", "added b", "added c", "updated a", "deleted b", "added d"]);
    expect(informer.store.byIndex("value", "1").map(({ metadata }) => metadata.name)).to.deep.equal([
      "a",
      "d",
    ]);
    patch("a", "2");
    await seen("a", "2");
    expect(informer.store.byIndex("value", "1").map(({ metadata }) => metadata.name)).to.deep.equal(["d"]);
    expect(() => informer.store.byIndex("colour", "red")).to.throw('no index "colour"');
  });

  it("replays stored objects to a new handler, and stops notifying a removed one", async () => {
    await started();
    const late: string[] = [];
    const unsubscribe = informer.store.onChange(({ kind, object }) =>
      late.push(`${kind} ${object.metadata.name}`),
    );
    expect(late).to.deep.equal(["added a", "added b", "added c"]);
    unsubscribe();
    patch("a", "1");
    await seen("a", "1");
    expect(late).to.have.length(3);
  });

  it("a handler that throws stops neither the informer nor other handlers", async () => {
    informer.store.onChange(() => {
      throw new Error("a mistake");
    });
    const after: string[] = [];
    informer.store.onChange(({ object }) => after.push(object.metadata.name));
    await started();
    patch("a", "1");
    await seen("a", "1");
    expect(after).to.deep.equal(["a", "b", "c", "a"]);
  });

  it("reports an object that was recreated between watches as deleted and added", async () => {
    await started();
    fake.breakWatches({ kind: "error", code: 410 });
    remove("a");
    create("a", { value: "new" });
    await seen("a", "new");
    expect(changes.slice(3)).to.deep.equal(["deleted a", "added a"]);
  });

  it("drops managedFields by default", async () => {
    const desired = {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "a", namespace: "default" },
      data: {},
    };
    await client.apply(RESOURCES.configMap, desired, { fieldManager: "me" });
    await started();
    expect(informer.store.get("default/a")?.metadata).to.not.have.property("managedFields");
    await informer.stop();
    informer = createInformer({ keepManagedFields: true });
    informer.start();
    await informer.synced();
    expect(informer.store.get("default/a")?.metadata.managedFields).to.have.length(1);
  });

  it("trims objects from both lists and watches", async () => {
    fake.world.mergePatch("configmaps", "default/a", { data: { value: "old", ballast: "x" } });
    informer = createInformer({ keep: (map) => ({ ...map, data: { value: map.data?.["value"] ?? "" } }) });
    await started();
    expect(informer.store.get("default/a")?.data).to.deep.equal({ value: "old" });
    patch("a", "new");
    await seen("a", "new");
    expect(informer.store.get("default/a")?.data).to.deep.equal({ value: "new" });
  });

  const watchFaults: readonly WatchFault[] = [
    { kind: "reset" },
    { kind: "truncate" },
    { kind: "error", code: 410 },
    { kind: "error", code: 500 },
    { kind: "silence" },
    { kind: "end" },
    { kind: "replay", count: 10 },
  ];
  for (const fault of watchFaults)
    it(`recovers from a fault in an open watch: ${Object.values(fault).join(" ")}`, async () => {
      // Use a short timeout only for the test of that timeout, because a busy host can trigger it.
      informer = createInformer(fault.kind === "silence" ? { inactivityMs: 100 } : {});
      await started();
      patch("a", "1");
      await seen("a", "1");
      fake.breakWatches(fault);
      patch("a", "2");
      remove("b");
      await seen("a", "2");
      await waitFor(() => informer.store.size === 2, { what: "b gone", timeoutMs: 8000, everyMs: 2 });
      expect(changes.slice(3)).to.have.members(["updated a", "updated a", "deleted b"]);
    });

  const requestFaults: readonly RequestFault[] = [
    { kind: "reset" },
    { kind: "status", code: 410 },
    { kind: "status", code: 429, retryAfterSeconds: 1 },
    { kind: "status", code: 500 },
    { kind: "slow", ms: 50 },
  ];
  for (const verb of ["list", "watch"])
    for (const fault of requestFaults)
      it(`recovers from a fault in a ${verb} request: ${Object.values(fault).join(" ")}`, async () => {
        failNext(verb, fault);
        const startedAt = performance.now();
        await started();
        patch("a", "1");
        await seen("a", "1");
        expect(changes).to.deep.equal(["added a", "added b", "added c", "updated a"]);
        if ("retryAfterSeconds" in fault) expect(performance.now() - startedAt).to.be.greaterThan(1000);
      });

  it("a list from a lagging server does not roll the store back", async () => {
    await started();
    patch("a", "1");
    create("d", { value: "1" });
    await seen("d", "1");
    failNext("list", { kind: "stale", versions: 2 });
    fake.breakWatches({ kind: "error", code: 410 });
    await waitFor(() => fake.openWatches === 1, { what: "the watch", timeoutMs: 8000 });
    expect(changes.slice(3)).to.deep.equal(["updated a", "added d"]);
  });

  it("eventually accepts the state of a cluster that was restored from a backup", async () => {
    informer = createInformer({ backoff: { initialMs: 2, maxMs: 2, factor: 1 } });
    await started();
    create("d", { value: "1" });
    await seen("d", "1");
    fake.faults = {
      ...NO_FAULTS,
      request: (verb) => (verb === "list" ? { kind: "stale", versions: 1 } : undefined),
    };
    const before = fake.requests.get("list") ?? 0;
    fake.breakWatches({ kind: "error", code: 410 });
    await waitFor(() => changes.includes("deleted d"), {
      what: "the restored state",
      timeoutMs: 8000,
      everyMs: 2,
    });
    expect((fake.requests.get("list") ?? 0) - before).to.be.greaterThanOrEqual(STALE_LISTS);
  });

  it("an audit detects and repairs a missed event", async () => {
    await informer.stop();
    informer = createInformer({ auditEveryMs: 0 });
    await started();
    // Simulate a missed event.
    const { metadata, ...rest } = informer.store.get("default/a") as ConfigMap;
    informer.store.put({ ...rest, metadata: { ...metadata, resourceVersion: "1" } });
    fake.breakWatches({ kind: "replay", count: 1 });
    patch("c", "1");
    await seen("c", "1");
    fake.breakWatches({ kind: "end" });
    await waitFor(() => missed > 0, { what: "the audit", timeoutMs: 8000 });
    expect(missed).to.equal(1);
    expect(informer.store.get("default/a")?.metadata.resourceVersion).to.equal(metadata.resourceVersion);
  });

  it("synced() rejects when the informer is stopped", async () => {
    fake.faults = { ...NO_FAULTS, request: () => ({ kind: "status", code: 500 }) };
    informer.start();
    const waiting = informer.synced().catch((error: unknown) => (error as Error).message);
    await informer.stop();
    expect(await waiting).to.equal("the informer of configmaps was stopped");
  });
});

describe("feeding a work queue", () => {
  const object = (metadata: Partial<AnyObject["metadata"]>): AnyObject => ({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "p", namespace: "n", ...metadata },
  });
  const update = (
    previous: Partial<AnyObject["metadata"]>,
    now: Partial<AnyObject["metadata"]>,
  ): Change<AnyObject> => ({ kind: "updated", previous: object(previous), object: object(now) });

  it("predicates filter updates by the changed field", () => {
    expect(generationChanged(update({ generation: 1 }, { generation: 2 }))).to.equal(true);
    expect(generationChanged(update({ generation: 2 }, { generation: 2, labels: {} }))).to.equal(false);
    expect(labelsChanged(update({ labels: { a: "1" } }, { labels: { a: "2" } }))).to.equal(true);
    expect(deletionStarted(update({}, { deletionTimestamp: "2026-01-01T00:00:00Z" }))).to.equal(true);
    expect(anyOf(generationChanged, labelsChanged)(update({}, {}))).to.equal(false);
    for (const kind of ["added", "deleted"] as const)
      expect(generationChanged({ kind, object: object({}) }), kind).to.equal(true);
  });

  it("enqueues both the previous and the current controlling owner", () => {
    const owner = (name: string) => ({
      ownerReferences: [{ apiVersion: "batch/v1", kind: "Job", name, uid: name, controller: true }],
    });
    const handlers: ((change: Change<AnyObject>) => void)[] = [];
    const store = {
      onChange: (handler: (change: Change<AnyObject>) => void) => (handlers.push(handler), () => {}),
    };
    const keys: string[] = [];
    feed({ store } as never, { enqueue: (key) => keys.push(key) }, { map: controllerKey(RESOURCES.job) });
    handlers[0]?.(update(owner("before"), owner("after")));
    handlers[0]?.({ kind: "added", object: object({}) });
    expect(keys).to.deep.equal(["n/before", "n/after"]);
  });
});
