import { seededRng, silentLogger } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { Informer, KubeClient, RESOURCES } from "../src/index.ts";
import { FakeApiServer } from "./fake/index.ts";

describe("an informer on a slow node", () => {
  it("multiplies the watch duration by the client's timeout scale", async () => {
    await using fake = await FakeApiServer.start([RESOURCES.configMap]);
    using client = new KubeClient(fake.connection, { patience: 3 });
    const watch = client.watch.bind(client);
    let requested: Parameters<typeof watch>[1];
    client.watch = (resource, options) => watch(resource, (requested = options));
    const common = { clock: systemClock, rng: seededRng(1), logger: silentLogger };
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
});
