/**
 * The rate of short jobs on one node, with and without the flush at their end.
 *
 *     make bench-flush     or: node --conditions=@cluster-os/source bench/src/flush.ts [--runs 3] [--jobs 20]
 *
 * Uses the lab that is up (CLUSTER_OS_LAB), whose nodes must have the kernel's Ceph client. Prints Markdown. Needs root.
 */
import { readFile } from "node:fs/promises";
import { availableParallelism, loadavg } from "node:os";
import { join } from "node:path";
import { Lab, labOptionsFrom } from "@cluster-os/lab";
import { readArguments } from "@cluster-os/std/drivers";
import { markdownTable } from "./markdown.ts";
import { reportOf, waitUntilHealthy } from "./storage/cluster.ts";

const CASES = [
  { title: "empty", script: "true", load: "idle" },
  { title: "one line of output", script: "echo result", load: "idle" },
  { title: "empty, beside a heavy writer", script: "true", load: "writer" },
] as const;

const { values } = readArguments({
  options: { runs: { type: "string", default: "3" }, jobs: { type: "string", default: "20" } },
});
const [runs, jobs] = [Number(values.runs), Number(values.jobs)];
if (![runs, jobs].every((count) => Number.isInteger(count) && count > 0))
  throw new Error("--runs and --jobs must be 1 or more");

const lab = new Lab(labOptionsFrom(process.env));
const machine = await lab.machine((await waitUntilHealthy(lab)).length);
if ((await reportOf(machine)).mount.client !== "kernel")
  throw new Error("this lab uses ceph-fuse, which jobs do not flush; run: make down cluster DRIVER=uml");
const program = await readFile(join(import.meta.dirname, "flush/jobs.sh"), "utf8");
const directory = (await machine.run(["mktemp", "--directory", "/shared/.bench.XXXXXX"])).trim();
try {
  const rows: string[][] = [];
  for (const { title, script, load } of CASES) {
    const times = { on: [] as number[], off: [] as number[] };
    // The order alternates, so that a drift in the host's load favors neither.
    for (let run = 0; run < runs; run += 1)
      for (const flush of run % 2 === 0 ? (["on", "off"] as const) : (["off", "on"] as const)) {
        const ms = Number(
          await machine.run(["bash", "-c", program, "jobs.sh", directory, String(jobs), script, flush, load]),
        );
        console.error(`${title}, flush ${flush}: ${jobs} jobs in ${ms} ms`);
        times[flush].push(ms);
      }
    rows.push([title, rates(times.on), rates(times.off), (sum(times.off) / sum(times.on)).toFixed(2), "0.9"]);
  }
  console.log(
    `${jobs} jobs in each run, ${availableParallelism()} cores, load ${loadavg()[0]?.toFixed(1)} at the end\n`,
  );
  console.log(
    markdownTable(["jobs", "with the flush (jobs/s)", "without (jobs/s)", "ratio", "target"], rows),
  );
} finally {
  await machine.run(["rm", "-rf", directory]);
}

function rates(timesMs: readonly number[]): string {
  return timesMs.map((ms) => ((1000 * jobs) / ms).toFixed(2)).join(", ");
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0);
}
