import {
  CLUSTER_CONFIGURATION_NAME,
  ClusterConfiguration,
  clusterConfigurationObject,
  settingsOfFile,
  type ClusterConfigurationObject,
  type ObservedCondition,
} from "@cluster-os/api";
import { seededRng, silentLogger } from "@cluster-os/std";
import { systemClock } from "@cluster-os/std/drivers";
import { expect } from "chai";
import {
  addFinalizer,
  EventRecorder,
  isControlledBy,
  KubeClient,
  ownerReference,
  removeFinalizer,
  resourceOfDefinition,
  RESOURCES,
  writeCondition,
  type Event,
  type ObjectMeta,
} from "../src/index.ts";
import { EventCorrelator, type Occurrence } from "../src/write/event-correlator.ts";
import { FakeApiServer } from "./fake/index.ts";

describe("finalizers", () => {
  it("block the deletion of an object until they are removed", async () => {
    await using fake = await FakeApiServer.start([RESOURCES.configMap]);
    using client = new KubeClient(fake.connection);
    const ref = { name: "x", namespace: "default" };
    const map = { apiVersion: "v1", kind: "ConfigMap", metadata: ref };
    const plain = await client.create(RESOURCES.configMap, map);
    const withFinalizer = await addFinalizer(client, RESOURCES.configMap, plain, "cluster-os.dev/test");
    expect(await addFinalizer(client, RESOURCES.configMap, withFinalizer, "cluster-os.dev/test")).to.equal(
      withFinalizer,
    );
    const late: unknown = await addFinalizer(client, RESOURCES.configMap, plain, "b").catch(
      (e: unknown) => e,
    );
    expect(late).to.include({ isConflict: true });
    await client.delete(RESOURCES.configMap, ref);
    const waiting = await client.get(RESOURCES.configMap, ref);
    expect(waiting.metadata.deletionTimestamp).to.be.a("string");
    await removeFinalizer(client, RESOURCES.configMap, waiting, "cluster-os.dev/test");
    expect(await client.find(RESOURCES.configMap, ref)).to.equal(undefined);
    await removeFinalizer(client, RESOURCES.configMap, waiting, "cluster-os.dev/test");
  });
});

describe("a condition", () => {
  const configurations = resourceOfDefinition<ClusterConfigurationObject>(ClusterConfiguration);
  const ref = { name: CLUSTER_CONFIGURATION_NAME };

  it("is written only when it changes, preserves other conditions, and records the last status transition", async () => {
    await using fake = await FakeApiServer.start([configurations]);
    using client = new KubeClient(fake.connection);
    await client.create(configurations, clusterConfigurationObject(settingsOfFile({})));
    const write = async (observed: Omit<ObservedCondition, "message">, nowIso: string): Promise<boolean> =>
      writeCondition(
        client,
        configurations,
        await client.get(configurations, ref),
        { message: "", ...observed },
        { writer: "test", nowIso },
      );
    const [first, second, third] = ["2026-01-01T00:00:00Z", "2026-01-02T00:00:00Z", "2026-01-03T00:00:00Z"];
    expect(await write({ type: "Ready", status: "True", reason: "Fine" }, first)).to.equal(true);
    expect(await write({ type: "Other", status: "True", reason: "Fine" }, second)).to.equal(true);
    expect(await write({ type: "Ready", status: "True", reason: "Fine" }, second)).to.equal(false);
    expect(await write({ type: "Ready", status: "True", reason: "Better" }, second)).to.equal(true);
    expect(await write({ type: "Other", status: "False", reason: "Broken" }, third)).to.equal(true);
    const { metadata, status } = await client.get(configurations, ref);
    expect(status?.conditions).to.deep.equal([
      { type: "Ready", status: "True", reason: "Better", message: "", lastTransitionTime: first },
      { type: "Other", status: "False", reason: "Broken", message: "", lastTransitionTime: third },
    ]);
    const { managedFields }: ObjectMeta = metadata;
    const managers = managedFields?.map(({ manager }) => manager);
    expect(managers).to.include.members(["test.Ready", "test.Other"]);
  });
});

describe("owners", () => {
  const owner = (namespace: string | undefined, uid: string | undefined = "1") => ({
    apiVersion: "v1",
    kind: "Owner",
    metadata: { name: "o", ...(namespace && { namespace }), ...(uid && { uid }) },
  });

  it("can own objects in their namespace, or any object if they are cluster-scoped", () => {
    expect(ownerReference(owner("n"), { name: "d", namespace: "n" })).to.include({
      name: "o",
      uid: "1",
      controller: true,
    });
    expect(ownerReference(owner(undefined), { name: "d", namespace: "n" }).kind).to.equal("Owner");
    expect(() => ownerReference(owner("n"), { name: "d", namespace: "m" })).to.throw("n/o cannot own m/d");
    expect(() => ownerReference(owner("n"), { name: "d" })).to.throw("n/o cannot own d");
    expect(() => ownerReference(owner("n", ""), { name: "d", namespace: "n" })).to.throw("has no uid");
  });

  it("are identified by UID, not by name", () => {
    const ownerReferences = [ownerReference(owner("n"), { name: "d", namespace: "n" })];
    const dependent = {
      apiVersion: "v1",
      kind: "D",
      metadata: { name: "d", namespace: "n", ownerReferences },
    };
    expect(isControlledBy(dependent, owner("n"))).to.equal(true);
    expect(isControlledBy(dependent, owner("n", "2"))).to.equal(false);
  });
});

describe("events", () => {
  const node = { apiVersion: "v1", kind: "Node", name: "n-a" };
  const left: Occurrence = {
    regarding: node,
    type: "Normal",
    reason: "Left",
    action: "Cordon",
    note: "it left",
  };
  const MINUTE = 60_000;
  const object = { apiVersion: "v1", kind: "Node", metadata: { name: "n-a", uid: "u" } };
  const { regarding: _, ...what } = left;
  const recorderOf = (client: KubeClient): EventRecorder =>
    new EventRecorder({
      client,
      controller: "cluster-os.dev/test",
      instance: "me",
      clock: systemClock,
      rng: seededRng(1),
      logger: silentLogger,
    });

  it("a repeated event increments its series until six idle minutes have passed", () => {
    const correlator = new EventCorrelator();
    let names = 0;
    const record = (what: Occurrence, now: number) => correlator.record(what, now, () => `e${(names += 1)}`);
    expect(record(left, 0)).to.deep.equal({ kind: "create", name: "e1" });
    expect(record({ ...left, note: "again" }, MINUTE)).to.deep.equal({
      kind: "repeat",
      name: "e1",
      count: 2,
    });
    expect(record({ ...left, reason: "Joined" }, MINUTE)).to.deep.equal({ kind: "create", name: "e2" });
    expect(record(left, 6 * MINUTE)).to.deep.equal({ kind: "repeat", name: "e1", count: 3 });
    expect(record(left, 13 * MINUTE)).to.deep.equal({ kind: "create", name: "e3" });
  });

  it("are rate-limited per object", () => {
    const correlator = new EventCorrelator();
    const kinds = Array.from({ length: 40 }, (_, index) =>
      correlator.record({ ...left, reason: `R${index}` }, 0, () => "e"),
    ).map(({ kind }) => kind);
    expect(kinds.filter((kind) => kind === "create")).to.have.length(25);
    const other = { ...left, regarding: { ...node, name: "n-b" } };
    expect(correlator.record(other, 0, () => "e").kind).to.equal("create");
    expect(correlator.record(left, 5 * MINUTE, () => "e").kind).to.equal("create");
  });

  it("are recreated after the API has deleted them", async () => {
    await using fake = await FakeApiServer.start([RESOURCES.event]);
    using client = new KubeClient(fake.connection);
    const recorder = recorderOf(client);
    recorder.record(object, what);
    await recorder.flush();
    const key = [...fake.world.at("events").keys()][0] as string;
    fake.world.delete("events", key);
    recorder.record(object, what);
    await recorder.flush();
    const event = fake.world.get("events", key) as unknown as Event;
    expect(event).to.deep.include({ reason: "Left", note: "it left" });
    expect(event.series?.count).to.equal(2);
  });

  it("are dropped when the backlog is full, and created when they recur", async () => {
    await using fake = await FakeApiServer.start([RESOURCES.event]);
    using client = new KubeClient(fake.connection);
    const recorder = recorderOf(client);
    const many = Array.from({ length: 1001 }, (_, index) => ({
      ...object,
      metadata: { name: `n-${index}`, uid: `u-${index}` },
    }));
    for (const one of many) recorder.record(one, what);
    await recorder.flush();
    expect(fake.requests.get("create")).to.equal(1000);
    recorder.record(many[1000] as typeof object, what);
    await recorder.flush();
    expect([fake.requests.get("create"), fake.requests.get("patch")]).to.deep.equal([1001, undefined]);
  });

  it("are written in the background, in the default namespace for a cluster-scoped object", async () => {
    await using fake = await FakeApiServer.start([RESOURCES.event]);
    using client = new KubeClient(fake.connection);
    const recorder = recorderOf(client);
    for (let count = 0; count < 3; count += 1) recorder.record(object, what);
    await recorder.flush();
    const [event, ...others] = [...fake.world.at("events").values()] as unknown as Event[];
    expect(others).to.deep.equal([]);
    expect(event?.metadata.namespace).to.equal("default");
    expect(event?.regarding).to.deep.equal({ apiVersion: "v1", kind: "Node", name: "n-a", uid: "u" });
    expect(event).to.deep.include({ reason: "Left", note: "it left", reportingInstance: "me" });
    expect(event?.series?.count).to.equal(3);
  });
});
