import { seededRng, silentLogger } from "@cluster-os/std";
import { k3sDistribution } from "../src/drivers/index.ts";
import type { Distribution } from "../src/index.ts";
import { FakeCluster } from "./fake-cluster.ts";
import { FakeK3sHost } from "./fake-k3s-host.ts";
import { nodeName, NOW, server } from "./fixtures.ts";

const clock = { now: () => 0, wallTime: () => NOW };
const allHosts: FakeK3sHost[] = [];

export interface SetUp {
  readonly cluster: FakeCluster;
  readonly host: (index: number) => FakeK3sHost;
  readonly on: (index: number) => Distribution;
}

export function setUp(indexes: readonly number[]): SetUp {
  const cluster = new FakeCluster();
  const hosts = new Map(
    indexes.map((index) => [index, new FakeK3sHost(cluster, nodeName(index), server(index).address)]),
  );
  allHosts.push(...hosts.values());
  const host = (index: number): FakeK3sHost => hosts.get(index) as FakeK3sHost;
  const distributions = new Map<string, Distribution>();
  // A power cut also kills the driver's process.
  const on = (index: number): Distribution => {
    const key = `${index} ${host(index).powerCuts}`;
    const options = { clock, rng: seededRng(index), logger: silentLogger, meshInterface: "cos0" };
    const distribution = distributions.get(key) ?? k3sDistribution({ host: host(index), ...options });
    distributions.set(key, distribution);
    return distribution;
  };
  return { cluster, host, on };
}

export function discardHosts(): void {
  for (const fake of allHosts.splice(0)) fake.discard();
}

export async function failureOf(work: Promise<unknown>): Promise<Error> {
  try {
    await work;
  } catch (error) {
    return error as Error;
  }
  throw new Error("it did not fail");
}
