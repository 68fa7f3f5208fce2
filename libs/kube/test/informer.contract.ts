import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Controller } from "@cluster-os/reconcile/drivers";
import { seededRng, silentLogger } from "@cluster-os/std";
import { delay, systemClock, waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import {
  feed,
  Informer,
  keyOf,
  KubeClient,
  RESOURCES,
  type Connection,
  type InformerOptions,
  type ConfigMap,
} from "../src/index.ts";
import { randomChanges, type WorldChange } from "./changes.ts";

/** An API server whose ConfigMaps in the namespace `default` change while an informer watches them. */
export interface InformerTarget extends AsyncDisposable {
  readonly connection: Connection;
  /** Applies a batch of changes, concurrently or in sequence. */
  change(batch: readonly WorldChange[]): Promise<void>;
  /** Returns the actual version of each object, by key. */
  actualVersions(): Promise<ReadonlyMap<string, string>>;
  /** Stops injecting faults. */
  heal(): void;
  readonly settings?: Partial<InformerOptions<ConfigMap>>;
}

/** The long run takes minutes, so only `make test-full` enables it. */
export const CHANGES = process.env["CLUSTER_OS_TEST_FULL"] === "1" ? 10_000 : 2_500;

export interface InformerContract {
  readonly seed: number;
  readonly changes: number;
  readonly objects: number;
}

/**
 * Tests the guarantees of an informer and its controller under any faults. In the end the store matches the API, and each key's
 * last version was delivered and reconciled. No key was reconciled concurrently, no version arrived out of order, no event was
 * missed between two lists, and no memory leaked.
 */
export function describeInformer(
  name: string,
  contract: InformerContract,
  start: (contract: InformerContract) => Promise<InformerTarget>,
): void {
  const { seed, changes, objects } = contract;
  it(`${name}: ${changes} changes of ${objects} objects, seed ${seed}`, async function () {
    this.timeout(600_000);
    await using target = await start(contract);
    using client = new KubeClient(target.connection, { timeoutMs: 5000 });
    const rng = seededRng(seed);
    const common = { clock: systemClock, rng, logger: silentLogger };
    let missed = 0;
    let audits = 0;
    await using informer = new Informer({
      client,
      resource: RESOURCES.configMap,
      selection: { namespace: "default", labelSelector: "test=informer" },
      ...common,
      ...target.settings,
      metrics: {
        listed: () => {},
        failed: () => {},
        missed: (_, count) => {
          missed += count;
          audits += 1;
        },
      },
    });
    const delivered = new Map<string, string>();
    const backwards: string[] = [];
    informer.store.onChange(({ kind, object }) => {
      const key = keyOf(object.metadata);
      const version = object.metadata.resourceVersion ?? "";
      if (Number(version) < Number(delivered.get(key) ?? 0)) backwards.push(`${key}@${version}`);
      if (kind === "deleted") delivered.delete(key);
      else delivered.set(key, version);
    });
    const running = new Set<string>();
    const twice: string[] = [];
    const reconciled = new Map<string, string>();
    await using controller = new Controller({
      name: "contract",
      concurrency: 8,
      ...common,
      reconcile: async (key) => {
        if (running.has(key)) twice.push(key);
        running.add(key);
        await delay(1);
        const version = informer.store.get(key)?.metadata.resourceVersion;
        if (version === undefined) reconciled.delete(key);
        else reconciled.set(key, version);
        running.delete(key);
      },
    });
    feed(informer, controller);
    informer.start();
    controller.start();

    const heapMib: number[] = [];
    const batches = randomChanges(seededRng(seed), objects, 20);
    for (let done = 0; done < changes; done += 20) {
      await target.change(batches.next().value as readonly WorldChange[]);
      if (done % Math.ceil(changes / 5 / 20) === 0 && done >= changes / 2) heapMib.push(heapInUse());
    }
    target.heal();

    const actual = await target.actualVersions();
    const versions = (): ReadonlyMap<string, string> =>
      new Map(informer.store.list().map(({ metadata }) => [keyOf(metadata), metadata.resourceVersion ?? ""]));
    const hasAudited = (): boolean => target.settings?.auditEveryMs === undefined || audits > 0;
    await waitFor(() => isEqual(versions(), actual) && isEqual(reconciled, actual) && hasAudited(), {
      what: "the store and the controller to match the API",
      timeoutMs: 20_000,
    }).catch(() => {});
    expect(sorted(versions()), "the store").to.deep.equal(sorted(actual));
    expect(sorted(delivered), "the last versions delivered to handlers").to.deep.equal(sorted(actual));
    expect(sorted(reconciled), "the last versions reconciled").to.deep.equal(sorted(actual));
    expect({ missed, twice, backwards }).to.deep.equal({ missed: 0, twice: [], backwards: [] });
    if (target.settings?.auditEveryMs !== undefined) expect(audits, "audits").to.be.greaterThan(0);
    heapMib.push(heapInUse());
    const growth = (heapMib.at(-1) as number) - (heapMib[0] as number);
    expect(growth, `memory in use was ${heapMib.map((mib) => mib.toFixed(1)).join(", ")} MiB`).to.be.lessThan(
      8,
    );
  });
}

function sorted(map: ReadonlyMap<string, string>): readonly (readonly [string, string])[] {
  return [...map].sort(([left], [right]) => (left < right ? -1 : 1));
}

function isEqual(left: ReadonlyMap<string, string>, right: ReadonlyMap<string, string>): boolean {
  return left.size === right.size && [...right].every(([key, version]) => left.get(key) === version);
}

/** Returns the heap size in MiB after a garbage collection. */
function heapInUse(): number {
  setFlagsFromString("--expose-gc");
  (runInNewContext("gc") as () => void)();
  return process.memoryUsage().heapUsed / 2 ** 20;
}
