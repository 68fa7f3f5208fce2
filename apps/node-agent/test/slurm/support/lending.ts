/** Lends memory from the real SLURM, and prints what it observed. With a directory as its argument, writes the configuration there. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Loan } from "@cluster-os/api";
import { parseNodes, planRegistered, renderConfig, withUserLimits } from "@cluster-os/slurm";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import { PoolHost } from "../../../src/roles/slurm/pool/host.ts";
import { Lender } from "../../../src/roles/slurm/pool/lender.ts";

const [directory] = process.argv.slice(2);
if (directory !== undefined) {
  const config = renderConfig("default", { partitions: [{ name: "all", maxTime: "60" }] }, []);
  const { files } = withUserLimits(config, { userLimits: [{ name: "grace", jobs: 1 }] });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  process.exit(0);
}

const POOL = {
  node: "n-a",
  cpus: 2,
  memoryMib: 1000,
  hostMib: 0,
  allowanceMib: 0,
  partition: "all",
  maxTime: "60",
};
const { signal } = new AbortController();
const host = new PoolHost("/", new Timeouts(5));
let lender = new Lender(host, undefined, { clock: systemClock, logger: silentLogger });
let loans: Loan[] = [];
const seen: Record<string, unknown> = {};

const sh = (command: string) => host.run(["sh", "-c", command], signal);
const queue = (format: string, name = "pod-loan@n-a") =>
  sh(`squeue --noheader --sort=i --name=${name} --format='${format}'`);
const submit = (name: string, options: string) =>
  sh(
    `sbatch --job-name=${name} ${options} --chdir=/ --output=/root/${name}.out --wrap='touch /root/${name}; exec sleep 900'`,
  );
const until = (what: string, isDone: () => boolean | Promise<boolean>) =>
  waitFor(isDone, { what, timeoutMs: 120_000, everyMs: 200 });
const isGranted = ({ id }: Loan) => lender.status(POOL).loans.some((one) => one.id === id && one.granted);

function loan(id: string, memoryMib: number, cpus: number, owner?: number): Loan {
  return {
    id,
    podUid: id,
    comment: `pod default/${id}`,
    milliCpus: 0,
    memoryMib,
    cpus,
    owner,
    isPlaced: false,
  };
}

/** Runs the lender until it has nothing to do and its jobs have these states. */
async function lendUntil(states: string) {
  await until(`loans in the states ${states}`, async () => {
    const memoryMib = loans.filter(isGranted).reduce((left, one) => left - one.memoryMib, 1000);
    const size = { milliCpus: 1, memoryMib };
    const placeholder = {
      version: "1",
      ledger: { fullMib: 1000, loans },
      size,
      withheldMib: memoryMib,
      isSettled: true,
    };
    const before = (await queue("%t")).replaceAll("\n", " ");
    return !(await lender.step(POOL, placeholder, signal)) && before === states;
  });
}

loans = [loan("a", 300, 0, 10_000), loan("b", 200, 0), loan("c", 100, 1)];
await lendUntil("S S R");
seen["granted"] = {
  jobs: await queue("%u %m %l %k"),
  isGranted: loans.map(isGranted),
  free: lender.status(POOL).free,
};

loans.pop();
await lendUntil("S S");
await sh("scontrol reconfigure");
await submit("wide", "--cpus-per-task=2 --mem=500M");
await until("the job on every CPU", () => existsSync("/root/wide"));
loans.push(loan("d", 100, 0));
await lendUntil("S S PD");
seen["queued"] = loans.map(isGranted);
await sh("scancel --name=wide");
await lendUntil("S S S");

await submit("large", "--mem=600M");
await until("the large job's reason", async () => (await queue("%r", "large")) === "Resources");
await sh("scancel --user=ada");
await until("the large job to give way", async () => (await queue("%r", "large")) === "BeginTime");
lender = new Lender(host, await host.load(), { clock: systemClock, logger: silentLogger });
await lendUntil("S S S");
seen["cancelled"] = {
  hasRun: existsSync("/root/large"),
  output: readFileSync("/root/large.out", "utf8"),
  owners: await queue("%u"),
};
await sh("scancel --name=large");

seen["deletions"] = planRegistered({}, parseNodes(await sh("scontrol show nodes --json"))).actions;
await sh("scontrol update NodeName=n-a State=DRAIN Reason=test");
await lendUntil("PD PD PD");
seen["drained"] = {
  state: await sh("sinfo --noheader --format=%T"),
  priorities: await queue("%Q"),
  isGranted: loans.map(isGranted),
};
await sh(
  "scontrol delete NodeName=n-a; pid=$(cat /run/slurm/slurmd.pid); kill $pid; tail --pid=$pid --follow /dev/null",
);
await sh("slurmd -Z -N n-a --conf-server slurmctl --conf 'CPUs=2 RealMemory=1000' >/dev/null 2>&1");
await lendUntil("S S S");

loans = [loan("e", 100, 1, 10_001)];
await lendUntil("R");
const asGrace = "setpriv --reuid=grace --regid=grace --clear-groups";
for (const name of ["first", "second"])
  await sh(
    `${asGrace} sbatch --job-name=${name} --mem=10M --chdir=/ --output=/dev/null --wrap='exec sleep 900'`,
  );
await sh(`${asGrace} scancel --name=pod-loan@n-a`);
await until("the job that takes the loan's license", async () => (await queue("%t", "first")) === "R");
await lendUntil("R");
await sh("scancel --name=first");
await until("the end of that job", async () => (await queue("%t", "first")) === "");
seen["limited"] = {
  loan: await queue("%u %W"),
  licenses: await sh("scontrol --oneliner show licenses"),
  next: await queue("%t", "second"),
};
await sh("scancel --name=second");

loans = [];
await lendUntil("");
seen["returned"] = { free: lender.status(POOL).free, hasClaim: existsSync("/var/lib/slurm-pool/lent") };
console.log(JSON.stringify(seen));
