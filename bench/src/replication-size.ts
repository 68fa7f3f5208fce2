/**
 * Measures the cost of replicating slurmctld's state with thousands of jobs. Three replicas run as processes on this host, with
 * node-agent's memory limits, over TLS on loopback. Each job has two files and 1 kB in job_state.
 *
 *     node --conditions=@cluster-os/source bench/src/replication-size.ts [--jobs 1000,5000,10000] [--seconds 20]
 *
 * Prints Markdown: the time for the initial sync to a majority, the resource use of the leader and a follower while job_state is
 * rewritten every five seconds (as slurmctld does), and the time for a follower to restore the state and lead after the leader is
 * killed.
 */
import type { ChildProcess } from "node:child_process";
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { availableParallelism, loadavg, release } from "node:os";
import { join } from "node:path";
import { delay, readArguments } from "@cluster-os/std/drivers";
import { parseUsage, type Usage } from "./daemons.ts";
import { markdownTable } from "./markdown.ts";
import { IDS, nodeOptions, nextMessage, startNode } from "./replication/nodes.ts";

const SAVED_EVERY_MS = 5000;
/** The V8 options in infra/systemd/cluster-os-node-agent.service. */
const LIMITS = ["--max-semi-space-size=1", "--max-old-space-size=256", "--optimize-for-size"];

const { values } = readArguments({
  options: {
    jobs: { type: "string", default: "1000,5000,10000" },
    seconds: { type: "string", default: "20" },
  },
});
const seconds = Number(values.seconds);
process.env["UV_THREADPOOL_SIZE"] = "16";

const rows: (readonly string[])[] = [];
for (const jobs of values.jobs.split(",").map(Number)) rows.push(await measure(jobs));
const load = loadavg()[0]?.toFixed(1) ?? "?";
console.log(`Linux ${release()}, ${availableParallelism()} cores, load ${load} at the end\n`);
const headers = [
  "jobs (n)",
  "initial sync (s)",
  "leader: CPU (% of a core)",
  "RSS (MiB)",
  "follower: CPU (% of a core)",
  "RSS (MiB)",
  "takeover (s)",
];
console.log(markdownTable(headers, rows));

async function measure(jobs: number): Promise<readonly string[]> {
  // Use /var/tmp, because /tmp may be a tmpfs.
  const directory = await mkdtemp("/var/tmp/cluster-os-bench-");
  const replicas: ChildProcess[] = [];
  try {
    const options = await nodeOptions(directory);
    const state = join(directory, "a", "state");
    fill(state, jobs);
    for (const one of options) replicas.push(await startNode(one, [...process.execArgv, ...LIMITS]));
    const [leader, follower] = replicas as [ChildProcess, ChildProcess];
    const copiedS = await timeToLead(leader, 1);
    const before = await Promise.all([leader, follower].map(usageOf));
    for (let at = 0; at < seconds * 1000; at += SAVED_EVERY_MS) {
      saveJobs(state, jobs, at);
      await delay(SAVED_EVERY_MS);
    }
    const after = await Promise.all([leader, follower].map(usageOf));
    const cells = after.flatMap(({ ticks, rssKib }, at) => [
      ((ticks - (before[at]?.ticks ?? 0)) / seconds).toFixed(1),
      (rssKib / 1024).toFixed(0),
    ]);
    leader.kill("SIGKILL");
    const takenS = await timeToLead(follower, 2);
    console.error(`${jobs} jobs: copied after ${copiedS} s, taken over after ${takenS} s`);
    return [String(jobs), copiedS, ...cells, takenS];
  } finally {
    for (const replica of replicas) replica.kill("SIGKILL");
    await rm(directory, { recursive: true, force: true });
  }
}

/** Nominates a replica as leader, and returns the seconds until it leads. */
async function timeToLead(replica: ChildProcess, epoch: number): Promise<string> {
  const startedAt = performance.now();
  replica.send({ epoch, replicas: IDS, mayFound: epoch === 1 });
  await nextMessage(replica);
  return ((performance.now() - startedAt) / 1000).toFixed(1);
}

async function usageOf({ pid }: ChildProcess): Promise<Usage> {
  const read = (name: string): Promise<string> => readFile(`/proc/${pid}/${name}`, "utf8");
  return parseUsage(await read("smaps_rollup"), await read("stat"));
}

function fill(state: string, jobs: number): void {
  for (let job = 1; job <= jobs; job += 1) {
    const jobDirectory = join(state, `hash.${job % 10}`, `job.${job}`);
    mkdirSync(jobDirectory, { recursive: true });
    writeFileSync(join(jobDirectory, "script"), `#!/bin/sh\n# job ${job}\n${"sleep 1\n".repeat(40)}`);
    writeFileSync(join(jobDirectory, "environment"), `JOB=${job}\0`.repeat(60));
  }
  for (const file of ["node_state", "clustername"]) writeFileSync(join(state, file), file);
  saveJobs(state, jobs, -1);
}

function saveJobs(state: string, jobs: number, at: number): void {
  writeFileSync(join(state, "job_state.new"), `${at} `.padEnd(1000).repeat(jobs));
  renameSync(join(state, "job_state.new"), join(state, "job_state"));
}
