import { randomInteger, shuffled } from "@cluster-os/std";
import type { Host } from "./host.ts";
import { FencedWorld, indexOf, type FencingVariation } from "./world.ts";

export interface FencingRunOptions {
  readonly seed: number;
  /** Seconds with faults. A recovery period follows, and then 90 s that test an API outage. */
  readonly durationS?: number;
  /** An injected bug that the run must detect. */
  readonly variation?: FencingVariation;
}

export interface FencingRunReport {
  readonly seed: number;
  /** The violated invariant, or undefined if the run passed. */
  readonly violation: string | undefined;
  /** How often the service started, on all nodes together. */
  readonly starts: number;
  readonly trace: readonly string[];
}

const SECOND = 1000;
const RECOVERY_MS = 40 * SECOND;
const OUTAGE_MS = 60 * SECOND;

/**
 * Simulates a service that may run on only one node at a time. Processes are killed and frozen, nodes lose
 * power and are partitioned from each other or from the API, the API has outages, clocks drift, and the
 * service is moved. The service must never run twice, and an API outage alone must not move or stop it.
 */
export function simulateFencing(options: FencingRunOptions): FencingRunReport {
  const { seed, durationS = 60, variation = {} } = options;
  const world = new FencedWorld(seed, variation);
  const { ledger, trace } = world;
  world.runUntil(5 * SECOND);
  while (world.now < durationS * SECOND && ledger.violation === undefined) {
    world.runUntil(world.now + 100 + randomInteger(world.rng, 8 * SECOND));
    injectFault(world);
  }
  // Let the last faults end first.
  world.runUntil(world.now + RECOVERY_MS);
  if (ledger.violation === undefined) checkApiOutage(world);
  const starts = world.hosts.reduce((sum, host) => sum + host.starts, 0);
  return { seed, violation: ledger.violation, starts, trace };
}

/** Injects one fault. Half of the time, it targets the node that runs the service. */
function injectFault(world: FencedWorld): void {
  const { rng } = world;
  const any = world.hosts[randomInteger(rng, world.hosts.length)] as Host;
  const host = randomInteger(rng, 2) === 0 ? (world.running[0] ?? any) : any;
  const lastsMs = 200 + randomInteger(rng, 15 * SECOND);
  switch (randomInteger(rng, 10)) {
    case 0:
      return stop(world, host, false);
    case 1:
      return stop(world, host, true);
    case 2:
      // Models an upgrade of node-agent.
      for (const one of world.hosts) stop(world, one, false);
      return;
    case 3:
      return freeze(world, host, lastsMs);
    case 4:
      return cutOff(world, host, lastsMs);
    case 5:
      world.note(`the API is down for ${lastsMs} ms`);
      world.apiDownUntil = world.now + lastsMs;
      return;
    case 6:
    case 7:
      return disconnectFromApi(world, world.running[0] ?? any, 5 * SECOND + lastsMs);
    case 8:
      return world.requestMove();
    case 9:
      return world.requestReplicas(
        shuffled(
          rng,
          world.hosts.map(({ replica: { id } }) => id),
        ).slice(0, 3),
      );
  }
}

function freeze(world: FencedWorld, { replica }: Host, lastsMs: number): void {
  world.note(`${replica.id} hangs for ${lastsMs} ms`);
  replica.frozenUntil = Math.max(replica.frozenUntil, world.now + lastsMs);
}

/** Disconnects one node from the API. All others still reach it. */
function disconnectFromApi(world: FencedWorld, host: Host, lastsMs: number): void {
  const { id } = host.replica;
  const isBusy = randomInteger(world.rng, 3) === 0;
  world.note(`${id} does not reach the API for ${lastsMs} ms${isBusy ? ", and is overloaded" : ""}`);
  if (isBusy) world.busyUntil.set(id, world.now + lastsMs);
  world.disconnectFromApi(host, lastsMs);
}

function stop(world: FencedWorld, host: Host, withPower: boolean): void {
  const { replica } = host;
  if (!replica.core) return;
  world.note(`${replica.id} ${withPower ? "loses power" : "is killed"}`);
  replica.stop(withPower);
  if (withPower) host.halt();
  world.in(50 + randomInteger(world.rng, 4 * SECOND), () => replica.start());
}

function cutOff(world: FencedWorld, host: Host, lastsMs: number): void {
  const { id } = host.replica;
  const others = world.hosts.map(({ replica }) => replica.id).filter(() => randomInteger(world.rng, 4) > 0);
  const withApi = randomInteger(world.rng, 2) === 0;
  world.note(`${id} is cut off from ${others.join(" ")}${withApi ? " and the API" : ""}`);
  const each = (action: "cut" | "restore"): void => {
    for (const other of others.filter((one) => one !== id)) {
      world.network[action](indexOf(id), indexOf(other));
      world.network[action](indexOf(other), indexOf(id));
    }
  };
  each("cut");
  if (withApi) world.disconnectFromApi(host, lastsMs);
  world.in(lastsMs, () => each("restore"));
}

/**
 * Stops the API and a minority of the replicas. The service must keep running on its node, during the outage
 * and after it.
 */
function checkApiOutage(world: FencedWorld): void {
  const [home] = world.running;
  if (!home) return world.ledger.reportViolation("no node runs the service after the faults have ended");
  const { starts, replica } = home;
  const replicas = replica.core?.report().replicas ?? [];
  const spare = replicas.filter((id) => id !== replica.id).slice(0, Math.floor((replicas.length - 1) / 2));
  world.note(`the API is lost, and ${spare.join(" ")} with it`);
  world.apiDownUntil = world.now + OUTAGE_MS;
  for (const host of world.hosts) if (spare.includes(host.replica.id)) host.replica.stop(true);
  const end = world.now + OUTAGE_MS + 30 * SECOND;
  while (world.now < end && world.ledger.violation === undefined) {
    world.runUntil(world.now + 100);
    if (home.runs === undefined || home.starts !== starts)
      world.ledger.reportViolation(`the service on ${replica.id} did not survive the API outage`);
  }
}
