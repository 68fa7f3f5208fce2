import { seededRng, silentLogger, Timeouts } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { Informer, KubeClient, RESOURCES } from "../src/index.ts";
import { FakeApiServer, NO_FAULTS } from "./fake/index.ts";

const until = (what: string, isTrue: () => boolean) =>
  waitFor(isTrue, { what, timeoutMs: 10_000, everyMs: 5 });

describe("the informers of one client", () => {
  async function start(stack: AsyncDisposableStack, timeouts = Timeouts.DEFAULT) {
    const fake = stack.use(await FakeApiServer.start([RESOURCES.configMap]));
    const client = stack.use(new KubeClient(fake.connection, { timeouts }));
    const watch = client.watch.bind(client);
    const seconds: number[] = [];
    client.watch = (resource, options) => {
      seconds.push(options?.timeoutSeconds ?? 0);
      return watch(resource, options);
    };
    const common = { clock: systemClock, rng: seededRng(1), logger: silentLogger };
    const informers = [1, 2, 3].map(() =>
      stack.use(new Informer({ ...common, client, resource: RESOURCES.configMap })),
    );
    for (const informer of informers) {
      informer.start();
      await informer.synced();
    }
    await until("three watches", () => fake.openWatches === 3);
    return { fake, informers, seconds };
  }

  it("renew only one watch often, and hand that task over when its informer stops", async () => {
    await using stack = new AsyncDisposableStack();
    const { informers, seconds } = await start(stack);
    expect(seconds[0]).to.be.within(20, 22);
    for (const long of seconds.slice(1)) expect(long).to.be.within(300, 330);
    await informers[0]?.stop();
    await until("a new probe", () => seconds.length === 4);
    expect(seconds[3]).to.be.within(20, 22);
  });

  it("all reconnect when the probe times out", async () => {
    await using stack = new AsyncDisposableStack();
    const { fake, informers } = await start(stack, new Timeouts(0.06));
    fake.breakWatches({ kind: "silence" });
    const metadata = { name: "a", namespace: "default" };
    fake.world.create("configmaps", { apiVersion: "v1", kind: "ConfigMap", metadata });
    await until("the change everywhere", () => informers.every(({ store }) => store.size === 1));
    expect(fake.requests.get("list"), "they resume without a list").to.equal(3);
  });

  it("are not current while their watches fail", async () => {
    await using stack = new AsyncDisposableStack();
    const { fake, informers } = await start(stack);
    expect(informers.map(({ isCurrent }) => isCurrent)).to.deep.equal([true, true, true]);
    fake.faults = { ...NO_FAULTS, request: () => ({ kind: "status", code: 503 }) };
    fake.breakWatches({ kind: "reset" });
    await until("no current informer", () => informers.every(({ isCurrent }) => !isCurrent));
    fake.faults = NO_FAULTS;
    await until("current informers", () => informers.every(({ isCurrent }) => isCurrent));
  });
});
