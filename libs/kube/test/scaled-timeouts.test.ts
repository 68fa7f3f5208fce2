import { seededRng, silentLogger, Timeouts } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import {
  ELECTION_TIMES,
  EventRecorder,
  Informer,
  KubeClient,
  patientElection,
  RESOURCES,
} from "../src/index.ts";
import { FakeApiServer } from "./fake/index.ts";

const common = { clock: systemClock, rng: seededRng(1), logger: silentLogger };

describe("a client on a slow node", () => {
  it("scales the watch duration of its informers", async () => {
    await using fake = await FakeApiServer.start([RESOURCES.configMap]);
    using client = new KubeClient(fake.connection, { timeouts: new Timeouts(3) });
    const watch = client.watch.bind(client);
    let requested: Parameters<typeof watch>[1];
    client.watch = (resource, options) => watch(resource, (requested = options));
    const informer = new Informer({ ...common, client, resource: RESOURCES.configMap });
    informer.start();
    try {
      const options = await waitFor(() => Promise.resolve(requested), { what: "a watch", timeoutMs: 10_000 });
      expect(options.timeoutSeconds).to.be.within(60, 66);
      expect(options.inactivityMs).to.equal(75_000);
    } finally {
      await informer.stop();
    }
  });

  it("scales the timeout for writing an event", async () => {
    await using fake = await FakeApiServer.start([RESOURCES.event]);
    using client = new KubeClient(fake.connection, { timeouts: new Timeouts(3) });
    const create = client.create.bind(client);
    let timeoutMs: number | undefined;
    client.create = (resource, object, options) => {
      timeoutMs = options?.timeoutMs;
      return create(resource, object, options);
    };
    const events = new EventRecorder({ ...common, client, controller: "example.org/test", instance: "a" });
    const node = { apiVersion: "v1", kind: "Node", metadata: { name: "n-a" } };
    events.record(node, { type: "Normal", reason: "Tested", action: "Test", note: "a note" });
    await events.flush();
    expect(timeoutMs).to.equal(15_000);
  });

  it("accepts the timeout scale under its released name", async () => {
    await using fake = await FakeApiServer.start([]);
    using client = new KubeClient(fake.connection, { patience: 3 });
    expect([client.timeouts.ms(1000), client.patience]).to.deep.equal([3000, 3]);
    expect(patientElection(3).leaseMs).to.equal(3 * ELECTION_TIMES.leaseMs);
  });
});
