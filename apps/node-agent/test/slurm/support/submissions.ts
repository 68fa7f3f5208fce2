/** Submits jobs to the real SLURM, fails its controller over between real replicas, and prints what the users saw. */
import { join } from "node:path";
import { slurmConfigObject, slurmLeaseObject, type SlurmClusterObject } from "@cluster-os/api";
import { anyOf, Notifier } from "@cluster-os/reconcile";
import { repeat } from "@cluster-os/reconcile/drivers";
import {
  LOAN_SCRIPT,
  renderConfig,
  retainJobs,
  SUBMISSION_PATHS,
  withSubmissions,
  type SubmissionMode,
} from "@cluster-os/slurm";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { systemClock, systemRng, waitFor } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { ownerOf, SLURM_PATHS, writeTexts } from "../../../src/roles/slurm/drivers/files.ts";
import { ReplicatedState } from "../../../src/roles/slurm/drivers/state.ts";
import type { SlurmObjects } from "../../../src/roles/slurm/objects.ts";
import { replicaRoleIn } from "../../../src/roles/slurm/state.ts";
import { Submissions } from "../../../src/roles/slurm/submissions/loops.ts";
import { SavedState } from "../../../src/roles/slurm/submissions/saved-state.ts";
import { Spool } from "../../../src/roles/slurm/submissions/spool.ts";
import { ARRAY_OUTPUTS } from "./array-outputs.ts";
import { Authority } from "./authority.ts";

export interface Result {
  readonly exitCode: number | undefined;
  readonly stdout: string;
  readonly stderr: string;
}

const REPLICAS = ["n-1", "n-2", "n-3"];
const CONF = `${SLURM_PATHS.controller}/slurm.conf`;
const SBATCH = "sbatch --parsable --mem=10M --chdir=/tmp --wrap=true";
const HUB = join(import.meta.dirname, "../../../../jupyter-hub-config/python");
const timeouts = new Timeouts(5);
const shared = { clock: systemClock, logger: silentLogger, rng: systemRng, timeouts };
const authority = new Authority();
const directory = new SavedState(timeouts);
const changes = new Notifier();
const seen: Record<string, Result> = {};
let objects: SlurmObjects = {};

async function as(user: string, command: string): Promise<Result> {
  const args = [
    `--reuid=${user}`,
    `--regid=${user}`,
    "--clear-groups",
    "--reset-env",
    "bash",
    "--norc",
    "-c",
    command,
  ];
  const { exitCode, stdout, stderr } = await execa("setpriv", args, { reject: false, stdin: "ignore" });
  return { exitCode, stdout, stderr };
}
async function record(name: string, command: string, user = "ada"): Promise<string> {
  seen[name] = await as(user, command);
  return seen[name].stdout;
}
const until = (what: string, isDone: () => boolean | Promise<boolean>) =>
  waitFor(isDone, { what, timeoutMs: 120_000, everyMs: 100 });
const succeeds = (command: string) => until(command, async () => (await as("root", command)).exitCode === 0);

function publish(change: SlurmObjects): void {
  objects = { ...objects, ...change };
  changes.notify();
}

/** Without a mode, this is the configuration of the last release. */
async function configure(mode?: SubmissionMode): Promise<void> {
  const plain = renderConfig("default", {}, []);
  const config = mode ? withSubmissions(plain, mode, timeouts) : plain;
  await writeTexts(SLURM_PATHS.controller, config.files);
  publish({ config: slurmConfigObject("default", config) });
  if (!mode) return;
  await succeeds("scontrol reconfigure");
  await succeeds(`grep 'MODE = "${mode}"' /run/slurm/conf/cli_filter.lua`);
}

async function openReplica(name: string): Promise<ReplicatedState> {
  const credentials = authority.issue(name);
  const meshAddressOf = (node: string): string => node.replace("n-", "127.0.0.");
  const state = new ReplicatedState({
    ...shared,
    credentials: () => credentials,
    meshAddressOf,
    directory: SLURM_PATHS.state,
    store: `/var/lib/${name}`,
    port: 8688,
    holdMs: 300,
    owner: () => ownerOf("slurm"),
  });
  await state.open({ name, address: meshAddressOf(name) });
  return state;
}

/** Runs slurmctld and node-agent's loops as node n-EPOCH. Returns a function that cuts its power. */
async function startController(epoch: number, state: ReplicatedState): Promise<() => Promise<void>> {
  const name = `n-${epoch}`;
  const nomination = { epoch, replicas: REPLICAS, mayFound: epoch === 1 };
  publish({
    lease: slurmLeaseObject("default", {
      ...nomination,
      holder: name,
      leaseSeconds: 6,
      isReleaseWanted: false,
    }),
  });
  const submissions = new Submissions({
    ...shared,
    state,
    spool: new Spool(),
    kube: { seen: () => objects, changed: changes.trigger },
    self: async () => ({ name, address: "10.99.0.1", meshNetwork: "10.99.0.0/24" }),
    selfChanged: anyOf(),
  });
  const power = new AbortController();
  const loops = submissions.loops().map((loop) => repeat({ ...loop, ...shared }, power.signal));
  // Stands in for the API and slurm-operator.
  const operator = setInterval(() => {
    const { saved, lost = [] } = submissions.status().submissions ?? {};
    const lostJobs = retainJobs([...(objects.cluster?.status?.lostJobs ?? []), ...lost], Date.now());
    publish({ cluster: { status: { savedJobs: saved, lostJobs } } as SlurmClusterObject });
  }, 100);
  state.lead(nomination);
  await until("the takeover", () => replicaRoleIn(epoch, state.observe()) === "leads");
  const options = { ...(await ownerOf("slurm")), reject: false, stdio: "ignore" } as const;
  const slurmctld = execa("start-slurmctld", ["-D", "-f", CONF], options);
  await succeeds("ss --listening --tcp --numeric | grep :6817");
  return async () => {
    clearInterval(operator);
    power.abort();
    slurmctld.kill("SIGKILL");
    await Promise.all([...loops, slurmctld]);
    submissions[Symbol.dispose]();
    await state[Symbol.asyncDispose]();
    await succeeds(`rm -rf ${SUBMISSION_PATHS.receipts}/* ${SLURM_PATHS.state}/* /run/slurmctld/*`);
  };
}

const [first, second, third] = [await openReplica("n-1"), await openReplica("n-2"), await openReplica("n-3")];
await configure();
let cutPower = await startController(1, first);
void as("root", "slurmd -D -Z -N n-a --conf-server slurmctl --conf 'CPUs=2 RealMemory=1000'");
await succeeds("test -e /run/slurm/conf/slurm.conf && sinfo | grep idle");
await configure("Fast");

for (const options of Object.keys(ARRAY_OUTPUTS)) await record(options, `${SBATCH} --test-only ${options}`);
const saved = Number(await record("saved", `${SBATCH} --hold`));
await succeeds("mv /var/spool/cluster-os-jobs /var/spool/away");
await record("without a spool", `${SBATCH} --hold`);
await succeeds("mv /var/spool/away /var/spool/cluster-os-jobs");
await until("the save", async () => (await directory.nextId()) > saved);
// slurmctld cannot save while this directory exists, so the test does not depend on its five seconds.
await succeeds(`mkdir ${SLURM_PATHS.state}/job_state.new`);
await record("finished", `printf '#!/bin/sh\\n' | sbatch --mem=10M --chdir=/tmp`);
await record("finished array", `${SBATCH} --array=1-2`);
await record("cancelled array", `scancel $(${SBATCH} --hold --array=1-3)`);
await record("loan", `${SBATCH} --hold --wrap='${LOAN_SCRIPT}'`);
await record("srun", "srun --mem=10M --chdir=/tmp echo ran");
const lost = await record(
  "lost",
  "printf '#!/bin/sh\\n' >/tmp/thèse.sh; sbatch --parsable --hold /tmp/thèse.sh",
);
const array = await record("lost array", `${SBATCH} --hold --array=1-3 --job-name=$'a\\e[2J'`, "grace");
await succeeds(`scontrol release ${array}_1`);
await succeeds(`[ $(grep -c JobState=COMPLETED ${SLURM_PATHS.state}/completions) = 5 ]`);
await until("the receipts", async () => (await directory.receipts()).some(({ id }) => id === Number(array)));
await first.save(AbortSignal.timeout(120_000));
await cutPower();

cutPower = await startController(2, second);
await succeeds(`[ $(ls ${SUBMISSION_PATHS.notices}/*.written | wc -l) = 2 ]`);
const forged = `${SUBMISSION_PATHS.notices}/$(id -u)`;
await record("forgery", `echo 'job 1 of ada, "forged"' >${forged} && chmod 644 ${forged}`, "grace");
await record("all users", "slurm-lost-jobs", "root");
await record("own", "slurm-lost-jobs");
await record("script login", "bash --login -c true");
for (const attempt of ["first", "second"]) {
  await record(`${attempt} login`, "bash --login -i -c true");
  await record(`${attempt} sbatch`, `${SBATCH} --hold`);
}

await configure("Durable");
const notebook = (id: number | string): string =>
  `PYTHONPATH=${HUB} python3 -B -c 'from cluster_os_hub.durable import *; print(await_majority(${id}, 5))'`;
await Promise.all([
  record("durable", `${SBATCH} --hold`),
  record("durable array", `${SBATCH} --hold --array=1-3`),
  record("durable wait", `${SBATCH} --wait --wrap='exit 7'`),
  record("notebook", notebook(saved), "root"),
  record("lost notebook", notebook(lost), "root"),
]);
await third[Symbol.asyncDispose]();
await record("loan without a majority", `${SBATCH} --hold --wrap='${LOAN_SCRIPT}'`);
const waiting = record("durable lost", `${SBATCH} --hold --job-name=doomed`);
await succeeds(`cp -rL /run/slurm/conf /tmp/short && sed -i 's/= 50, 600/= 1, 1/' /tmp/short/cli_filter.lua`);
await record("timeout", `SLURM_CONF=/tmp/short/slurm.conf ${SBATCH} --hold`);
await succeeds(`grep doomed ${SLURM_PATHS.state}/job_state`);
await cutPower();
await openReplica("n-1");
await startController(3, await openReplica("n-3"));
await waiting;
await record("queue", "squeue --noheader --states=all --format=%F");
console.log(JSON.stringify(seen));
process.exit(0);
