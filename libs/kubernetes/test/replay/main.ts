/**
 * Replays simulation runs of the autopilot against a real etcd, and compares it with the model at every moment:
 *
 *     npx nx run kubernetes:replay-autopilot -- --seeds 100 [--from 1] [--minutes 5] [--jobs 4] [--limit 60]
 *     npx nx run kubernetes:replay-autopilot -- --only 17,23
 *     npx nx run kubernetes:replay-autopilot -- --file histories.json          written by hand: a list of { seed, moments }
 *
 * Each run has `--minutes` of faults and as many without, replayed as fast as etcd allows. Each state that the model predicts
 * must be reached within `--limit` seconds. Prints the seed and moment of each failed run, and a summary of all runs.
 * Exits with 1 if any failed. Needs root for the namespaces.
 */
import { access, mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runIsolated } from "@cluster-os/lab/cable";
import { recordAutopilotRun } from "@cluster-os/simulator";
import { describeError } from "@cluster-os/std";
import { readArguments } from "@cluster-os/std/drivers";
import { findHyperkube } from "@cluster-os/tools/api-server";
import { replay, type ReplayOptions } from "./replay.ts";
import { ReplayNetwork } from "./network.ts";
import { Totals } from "./totals.ts";

type SimulationRun = ReplayOptions["history"];

const PREFIX = "replay-autopilot";

const { values } = readArguments({
  options: {
    seeds: { type: "string", default: "10" },
    from: { type: "string", default: "1" },
    only: { type: "string" },
    file: { type: "string" },
    minutes: { type: "string", default: "5" },
    jobs: { type: "string", default: "4" },
    limit: { type: "string", default: "60" },
    /** Internal, passed to the child in the namespaces: its working directory and the Kubernetes binary. */
    directory: { type: "string" },
    hyperkube: { type: "string" },
  },
});

const { directory, hyperkube } = values;
process.exitCode =
  directory === undefined || hyperkube === undefined
    ? await runInNamespaces()
    : await replayAll(directory, hyperkube);

/**
 * Runs this script again in new namespaces. When that child exits, the kernel kills its processes, and this removes its files.
 */
async function runInNamespaces(): Promise<number> {
  const found = await findHyperkube();
  if ("missing" in found) throw new Error(found.missing);
  await removeLeftovers();
  const directory = await mkdtemp(join(tmpdir(), `${PREFIX}-${process.pid}-`));
  try {
    const self = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
    return await runIsolated([...self, "--directory", directory, "--hyperkube", found.path]);
  } finally {
    await rm(directory, { recursive: true });
  }
}

async function replayAll(directory: string, program: string): Promise<number> {
  const waiting = await loadRuns();
  const size = Math.max(...waiting.map(({ moments }) => moments[0]?.machines.length ?? 0));
  const sites = await ReplayNetwork.create(Math.min(Number(values.jobs), waiting.length), size, directory);
  const totals = new Totals();
  await Promise.all(
    sites.map(async (site) => {
      for (let run = waiting.shift(); run; run = waiting.shift()) {
        const options = { history: run, site, hyperkube: program, limitMs: Number(values.limit) * 1_000 };
        totals.add(run, await replay(options).catch(reportError));
        await site.clear();
      }
    }),
  );
  console.log(totals.describe());
  return totals.hasFailed ? 1 : 0;
}

async function loadRuns(): Promise<SimulationRun[]> {
  if (values.file !== undefined) return JSON.parse(await readFile(values.file, "utf8")) as SimulationRun[];
  const first = Number(values.from);
  const row = Array.from({ length: Number(values.seeds) }, (_, at) => first + at);
  const seeds = values.only?.split(",").map(Number) ?? row;
  return seeds.map((seed) => recordAutopilotRun({ seed, durationS: Number(values.minutes) * 60 }));
}

function reportError(error: unknown): undefined {
  console.error(describeError(error));
}

/** Removes the directories of killed runs. Their names contain the process ID. */
async function removeLeftovers(): Promise<void> {
  for (const name of await readdir(tmpdir())) {
    const pid = new RegExp(`^${PREFIX}-(\\d+)-`).exec(name)?.[1];
    if (pid === undefined) continue;
    const isAlive = await access(`/proc/${pid}`).then(
      () => true,
      () => false,
    );
    if (!isAlive) await rm(join(tmpdir(), name), { recursive: true });
  }
}
