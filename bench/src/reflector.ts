/**
 * Measures how soon after a watch fault a change is observed by libs/kube's informer and by that of @kubernetes/client-node.
 *
 *     make bench-kube     or: node --conditions=@cluster-os/source bench/src/reflector.ts [--rounds N] [--timeout SECONDS]
 *
 * Both watch an in-memory API server, with their defaults. Prints Markdown on standard output and progress on
 * standard error; takes about five minutes, mostly waiting for timeouts.
 */
import { Informer, KubeClient, RESOURCES, type ConfigMap } from "@cluster-os/kube";
import { FakeApiServer, NO_FAULTS, type WatchFault } from "@cluster-os/kube/testing";
import { silentLogger } from "@cluster-os/std";
import { delay, readArguments, systemClock, systemRng, waitFor } from "@cluster-os/std/drivers";
import { CoreV1Api, KubeConfig, makeInformer, type V1ConfigMap } from "@kubernetes/client-node";
import { markdownTable } from "./markdown.ts";

const { values } = readArguments({
  options: {
    rounds: { type: "string", default: "5" },
    timeout: { type: "string", default: "100" },
    // The earlier name of --timeout.
    patience: { type: "string" },
  },
});
const rounds = Number(values.rounds);
const timeoutS = Number(values.patience ?? values.timeout);

/** Starts an informer that calls `onSeen` with every value that it observes. Returns a function that stops it. */
type Implementation = (fake: FakeApiServer, onSeen: (value: string) => void) => Promise<() => Promise<void>>;

const ours: Implementation = async (fake, onSeen) => {
  const client = new KubeClient(fake.connection);
  const informer = new Informer<ConfigMap>({
    client,
    resource: RESOURCES.configMap,
    selection: { namespace: "default" },
    clock: systemClock,
    rng: systemRng,
    logger: silentLogger,
  });
  informer.store.onChange(({ object }) => onSeen(object.data?.["value"] ?? ""));
  informer.start();
  await informer.synced();
  return async () => {
    await informer.stop();
    client[Symbol.dispose]();
  };
};

const theirs: Implementation = async (fake, onSeen) => {
  const config = new KubeConfig();
  config.loadFromOptions({
    // client-node rejects plain HTTP without this option.
    clusters: [{ name: "fake", server: fake.connection.server, skipTLSVerify: true }],
    users: [{ name: "nobody" }],
    contexts: [{ name: "fake", cluster: "fake", user: "nobody" }],
    currentContext: "fake",
  });
  const api = config.makeApiClient(CoreV1Api);
  const list = () => api.listNamespacedConfigMap({ namespace: "default" });
  const informer = makeInformer(config, "/api/v1/namespaces/default/configmaps", list);
  const observe = ({ data }: V1ConfigMap): void => onSeen(data?.["value"] ?? "");
  informer.on("add", observe);
  informer.on("update", observe);
  // Measure the library alone, without code that restarts the informer after an error.
  informer.on("error", () => {});
  await informer.start();
  return () => informer.stop();
};

const watchFault = (fault: WatchFault) => (fake: FakeApiServer) => fake.breakWatches(fault);
const faults: readonly { readonly name: string; readonly inject: (fake: FakeApiServer) => void }[] = [
  { name: "none", inject: () => {} },
  { name: "the server ends the watch", inject: watchFault({ kind: "end" }) },
  { name: "connection reset", inject: watchFault({ kind: "reset" }) },
  { name: "line cut short", inject: watchFault({ kind: "truncate" }) },
  { name: "ERROR 410 in the watch", inject: watchFault({ kind: "error", code: 410 }) },
  { name: "ERROR 500 in the watch", inject: watchFault({ kind: "error", code: 500 }) },
  {
    name: "reset, then three times 503",
    inject: (fake) => {
      let left = 3;
      fake.faults = {
        ...NO_FAULTS,
        request: () => ((left -= 1) >= 0 ? { kind: "status", code: 503 } : undefined),
      };
      fake.breakWatches({ kind: "reset" });
    },
  },
  { name: "silence", inject: watchFault({ kind: "silence" }) },
];

const rows: string[][] = [];
for (const { name, inject } of faults) {
  const [mine, bare] = [await times(ours, inject), await times(theirs, inject)];
  rows.push([name, ...cells(mine), ...cells(bare)]);
  process.stderr.write(`${name}: ${rows.at(-1)?.slice(1).join(" ")}\n`);
}
const headers = ["fault", "libs/kube: median (s)", "longest (s)", "client-node: median (s)", "longest (s)"];
process.stdout.write(markdownTable(headers, rows));
// An informer that gave up may still have an open connection.
process.exit(0);

/** Measures the seconds from a fault until a change made just after it is observed. A timeout counts as Infinity. */
async function times(
  implementation: Implementation,
  inject: (fake: FakeApiServer) => void,
): Promise<number[]> {
  const seconds: number[] = [];
  // A slow result is caused by a fixed timer, so repeating it adds nothing.
  while (seconds.length < rounds && seconds.every((time) => time < 10))
    seconds.push(await time(implementation, inject));
  return seconds.sort((left, right) => left - right);
}

async function time(implementation: Implementation, inject: (fake: FakeApiServer) => void): Promise<number> {
  await using fake = await FakeApiServer.start([RESOURCES.configMap]);
  const metadata = { name: "map", namespace: "default" };
  fake.world.create("configmaps", {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata,
    data: { value: "before" },
  });
  const seen = new Set<string>();
  const stop = await implementation(fake, (value) => seen.add(value));
  try {
    await waitFor(() => fake.openWatches > 0, { what: "a watch", timeoutMs: 10_000 });
    // Let the watch run for a while first, as most real watches do before they fail.
    await delay(1200);
    const startedAt = performance.now();
    inject(fake);
    fake.world.mergePatch("configmaps", "default/map", { data: { value: "after" } });
    const change = { what: "the change", timeoutMs: timeoutS * 1000, everyMs: 1 };
    return await waitFor(() => seen.has("after"), change).then(
      () => (performance.now() - startedAt) / 1000,
      () => Number.POSITIVE_INFINITY,
    );
  } finally {
    await stop();
  }
}

function cells(seconds: readonly number[]): [string, string] {
  const text = (time: number | undefined): string =>
    time === undefined || time === Number.POSITIVE_INFINITY ? `never (${timeoutS} s)` : time.toFixed(3);
  return [text(seconds[Math.floor(seconds.length / 2)]), text(seconds.at(-1))];
}
