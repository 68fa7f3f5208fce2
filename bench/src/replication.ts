/**
 * Measures replication lag. A burst of jobs is written to a directory the way slurmctld writes them: two files per job, then a
 * new job_state. Each job is timed until a majority of three replicas has it on disk. The replicas are processes on this host,
 * connected by TLS on loopback. As a baseline, the same run flushes the same files locally, without replication.
 *
 *     node --conditions=@cluster-os/source bench/src/replication.ts [--jobs 500] [--per-second 50]
 *
 * Prints Markdown.
 */
import type { ChildProcess } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { mkdir, mkdtemp, open, rm } from "node:fs/promises";
import { availableParallelism, loadavg, release, tmpdir } from "node:os";
import { join } from "node:path";
import type { Replica } from "@cluster-os/replication/drivers";
import { save } from "@cluster-os/replication/testing";
import { delay, readArguments } from "@cluster-os/std/drivers";
import { latencyCells, type Span } from "./latencies.ts";
import { markdownTable } from "./markdown.ts";
import { openNode, type NodeOptions } from "./replication/node.ts";
import { IDS, nodeOptions, startNode } from "./replication/nodes.ts";

const { values } = readArguments({
  options: { jobs: { type: "string", default: "500" }, "per-second": { type: "string", default: "50" } },
});
const jobs = Number(values.jobs);
const perSecond = Number(values["per-second"]);
const signal = new AbortController().signal;

const directory = await mkdtemp(join(tmpdir(), "cluster-os-bench-"));
const followers: ChildProcess[] = [];
try {
  const nodes = await nodeOptions(directory);
  const [leader, ...others] = nodes as [NodeOptions, ...NodeOptions[]];
  const replica = await openNode(leader);
  for (const options of others) followers.push(await startNode(options));
  await replica.lead({ epoch: 1, replicas: IDS, mayFound: true }, signal);
  const state = join(leader.directory, "state");
  const rows = [
    ["flushed locally", ...latencyCells(await flushLocally(join(directory, "alone")))],
    [`${perSecond} jobs/s`, ...latencyCells(await burst(replica, state, 1, 1000 / perSecond))],
    ["as fast as they are written", ...latencyCells(await burst(replica, state, jobs + 1, 0))],
  ];
  const load = loadavg()[0]?.toFixed(1) ?? "?";
  console.log(`Linux ${release()}, ${availableParallelism()} cores, load ${load} at the end\n`);
  const headers = ["jobs", "count", "total (s)", "per second (1/s)", "p50 (ms)", "p99 (ms)", "longest (ms)"];
  console.log(markdownTable(headers, rows));
} finally {
  for (const process of followers) process.kill("SIGKILL");
  await rm(directory, { recursive: true, force: true });
}
// Exit without closing the connections to the killed followers.
process.exit();

async function burst(
  replica: Replica,
  state: string,
  first: number,
  everyMs: number,
): Promise<readonly Span[]> {
  const flushed: Promise<Span>[] = [];
  const startedAt = performance.now();
  for (let job = first; job < first + jobs; job += 1) {
    const due = startedAt + (job - first) * everyMs;
    await delay(Math.max(0, due - performance.now()));
    submit(state, job);
    const from = performance.now();
    flushed.push(replica.flush(signal).then(() => ({ from, to: performance.now() })));
  }
  return Promise.all(flushed);
}

/** Measures the baseline: writes the same files without replication, and flushes each in turn. */
async function flushLocally(state: string): Promise<readonly Span[]> {
  await mkdir(state);
  const spans: Span[] = [];
  for (let job = 1; job <= jobs; job += 1) {
    const from = performance.now();
    for (const path of submit(state, job)) {
      const file = await open(path, "r");
      await file.sync();
      await file.close();
    }
    spans.push({ from, to: performance.now() });
  }
  return spans;
}

/** Writes the files that slurmctld writes for a new job, and returns their paths. */
function submit(state: string, job: number): readonly string[] {
  const jobDirectory = join(state, `hash.${job % 10}`, `job.${job}`);
  mkdirSync(jobDirectory, { recursive: true });
  const files = [join(jobDirectory, "script"), join(jobDirectory, "environment")];
  for (const path of files) writeFileSync(path, `#!/bin/sh\n# job ${job}\n${"sleep 1\n".repeat(40)}`);
  save(state, "job_state", `state up to ${job}\n`.repeat(300));
  return [...files, join(state, "job_state")];
}
