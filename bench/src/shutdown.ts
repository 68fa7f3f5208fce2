/**
 * Three guests with every feature: the time of `cluster-os shutdown`, and the return to a notebook's cell beside the first formation.
 *
 *     make bench-shutdown     or: node --conditions=@cluster-os/source bench/src/shutdown.ts [--keep]
 *
 * Both starts count from the moment that all machines run. Prints Markdown on standard output and progress on standard error. Needs root.
 */
import { availableParallelism, loadavg } from "node:os";
import { readArguments, waitFor } from "@cluster-os/std/drivers";
import type { HubUser } from "@cluster-os/tools/jupyter-client";
import { benchCluster } from "./cluster.ts";
import { addHubUser } from "./jupyter/login.ts";
import { markdownTable } from "./markdown.ts";

const SHUTDOWN_TARGET_S = 180;
const WAIT = { timeoutMs: 1_800_000, everyMs: 3000 };

const { values } = readArguments({ options: { keep: { type: "boolean", default: false } } });
const cluster = benchCluster({ nodes: 3, features: "all", capabilities: ["own-kernel"] });
try {
  await cluster.boot("--no-wait");
  const machines = await cluster.startAll();
  const first = await cluster.lab.machine(1);
  let user: HubUser | undefined;
  const runCell = async (): Promise<string> => {
    user ??= await addHubUser(cluster, first);
    if (!(await user.hasServer())) await user.start("pod");
    return user.runCell("print(1)");
  };
  const untilCell = (): Promise<number> => seconds(() => waitFor(runCell, { what: "a cell", ...WAIT }));
  const formationS = await untilCell();
  const shutdownS = await seconds(async () => {
    await cluster.must(["shutdown", "--yes"]);
    await waitFor(async () => (await cluster.running()).length === 0, { what: "the poweroff", ...WAIT });
  });
  await Promise.all(machines.map((machine) => machine.start()));
  const returnS = await untilCell();
  console.log(
    `${cluster.driver}, ${availableParallelism()} cores, load ${loadavg()[0]?.toFixed(1)} at the end\n`,
  );
  const rows = [
    row("shutdown", shutdownS, "the target", SHUTDOWN_TARGET_S),
    row("return to a cell", returnS, "first formation to a cell", formationS),
  ];
  console.log(markdownTable(["", "time", "baseline", "ratio", "target"], rows));
} finally {
  if (!values.keep) await cluster.down();
}

async function seconds(work: () => Promise<unknown>): Promise<number> {
  const started = performance.now();
  await work();
  return Math.round((performance.now() - started) / 1000);
}

function row(title: string, timeS: number, baseline: string, baselineS: number): readonly string[] {
  return [title, `${timeS} s`, `${baseline}: ${baselineS} s`, (timeS / baselineS).toFixed(2), "1"];
}
