/**
 * Compares the production membership protocol with HashiCorp's serf: convergence time, failure detection time and idle cost.
 * Members are real processes in network namespaces on one bridge.
 *
 *     make bench-gossip     or: node --conditions=@cluster-os/source bench/src/gossip.ts
 *       [--sizes 5,20,50] [--runs 10] [--rest 30] seconds of idle measurement
 *
 * Each run starts a new group. Times run from the join command, or from SIGKILL, until the last member reports the change.
 * Prints Markdown on standard output and progress on standard error. Needs root.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { availableParallelism, loadavg, release, tmpdir } from "node:os";
import { join } from "node:path";
import {
  assignAddress,
  addStaticNeighbors,
  createBridgedNamespaces,
  runIsolated,
} from "@cluster-os/lab/cable";
import { readArguments } from "@cluster-os/std/drivers";
import { serf } from "@cluster-os/tools/parts";
import { addressOf, type GossipImplementation } from "./gossip/implementation.ts";
import { Group, namespaceOf, type IdleUsage } from "./gossip/group.ts";
import { buildMember, ours } from "./gossip/ours.ts";
import { COST_HEADERS, costRows, TIME_HEADERS, timeRows, type GossipResult } from "./gossip/rows.ts";
import { Serf } from "./gossip/serf.ts";
import { markdownTable } from "./markdown.ts";

const { values } = readArguments({
  options: {
    sizes: { type: "string", default: "5,20,50" },
    runs: { type: "string", default: "10" },
    rest: { type: "string", default: "30" },
    /** Internal: the path of serf, passed when the benchmark re-executes itself in new namespaces. */
    serf: { type: "string" },
  },
});
const runs = Number(values.runs);

if (values.serf === undefined) {
  const self = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  process.exitCode = await runIsolated([...self, "--serf", await serf()]);
} else {
  await measure(values.sizes.split(",").map(Number), values.serf);
}

async function measure(sizes: readonly number[], serfProgram: string): Promise<void> {
  const root = await mkdtemp(join(tmpdir(), "bench-gossip-"));
  try {
    const implementations = [ours(await buildMember(root)), new Serf(serfProgram)];
    await createNetwork(Math.max(...sizes));
    const results: GossipResult[] = [];
    for (const size of sizes) results.push(...(await compare(size, implementations, root)));
    const load = loadavg()[0]?.toFixed(1) ?? "?";
    console.log(
      `Linux ${release()}, ${availableParallelism()} cores, load ${load} at the end, ${runs} runs each:\n`,
    );
    console.log(markdownTable(TIME_HEADERS, timeRows(results)));
    console.log(`Per member, idle for ${values.rest} s:\n`);
    console.log(markdownTable(COST_HEADERS, costRows(results)));
  } finally {
    await rm(root, { recursive: true });
  }
}

async function createNetwork(size: number): Promise<void> {
  const numbers = Array.from({ length: size }, (_, at) => at + 1);
  await createBridgedNamespaces(numbers.map(namespaceOf));
  // The benchmark sends serf's join commands from this address.
  await assignAddress("10.0.255.254/16");
  for (const number of numbers) await assignAddress(`${addressOf(number)}/16`, namespaceOf(number));
  await addStaticNeighbors(
    numbers.map((number) => ({ name: namespaceOf(number), address: addressOf(number) })),
  );
}

/** Alternates between the implementations, so that the host's load affects both alike. */
async function compare(
  size: number,
  implementations: readonly GossipImplementation[],
  root: string,
): Promise<readonly GossipResult[]> {
  const times = implementations.map(() => ({ agreeMs: [] as number[], deathKnownMs: [] as number[] }));
  const idleUsages: IdleUsage[] = [];
  for (let run = 1; run <= runs; run += 1) {
    for (const [at, implementation] of implementations.entries()) {
      await using group = await Group.start({
        implementation,
        size,
        seed: size * 1_000 + run,
        root,
      });
      const agreeMs = await group.join();
      await group.settle();
      if (run === 1) idleUsages[at] = await group.measureIdle(Number(values.rest));
      // Never kill member 1, the seed.
      const deathKnownMs = await group.kill(2 + (run % (size - 1)));
      times[at]?.agreeMs.push(agreeMs);
      times[at]?.deathKnownMs.push(deathKnownMs);
      console.error(
        `${size} of ${implementation.name}, run ${run}: ${agreeMs.toFixed(0)} ms, ${deathKnownMs.toFixed(0)} ms`,
      );
    }
  }
  return implementations.flatMap(({ name }, at) => {
    const [own, rest] = [times[at], idleUsages[at]];
    return own && rest ? [{ name, size, ...own, rest }] : [];
  });
}
