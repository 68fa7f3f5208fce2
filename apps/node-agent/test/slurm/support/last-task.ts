/** Acts on the last task of an array in the real SLURM, and prints the results. With a directory, writes the configuration there. */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runProgram } from "@cluster-os/host";
import { renderConfig, withLockedUsers } from "@cluster-os/slurm";
import { waitFor } from "@cluster-os/std/drivers";
import { emptyUpdate, selectorOf } from "../../../src/roles/slurm/drivers/single-job.ts";

const [directory] = process.argv.slice(2);
if (directory !== undefined) {
  const { files } = withLockedUsers(renderConfig("default", { partitions: [{ name: "all" }] }, []));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  process.exit(0);
}

const sh = (command: string): Promise<string> => runProgram("sh", ["-c", command]);
const submit = (options: string): Promise<number> =>
  sh(
    `sbatch --parsable --job-name=sweep --mem=400M --chdir=/ --output=/dev/null ${options} --wrap='touch /root/started; exec sleep 900'`,
  ).then(Number);
const tasks = async (id: number, field: string): Promise<readonly string[]> =>
  (await sh(`squeue --array --noheader --jobs=${id} --Format=ArrayTaskID:=,${field}:`)).split("\n").sort();
const until = (what: string, isDone: () => boolean | Promise<boolean>): Promise<unknown> =>
  waitFor(isDone, { what, timeoutMs: 120_000, everyMs: 1000 });

const array = await submit("--array=1-2%1");
await until("the first task", () => existsSync("/root/started"));
mkdirSync("/var/lib/slurm-pool", { recursive: true });
writeFileSync("/var/lib/slurm-pool/lent", "n-a 500\n");
await sh(`scontrol update JobId=${array} ArrayTaskThrottle=2`);
await until("the last task to give way", async () => (await tasks(array, "RestartCnt")).includes("2=1"));
const restarts = await tasks(array, "RestartCnt");

const update = await emptyUpdate(array, runProgram);
await runProgram("scontrol", update ?? []);
const names = await tasks(array, "Name");
const plain = await submit("--hold");
const selectors = await Promise.all([array, array + 1, plain, 999].map((id) => selectorOf(id, runProgram)));
console.log(JSON.stringify({ restarts, update, names, selectors }));
