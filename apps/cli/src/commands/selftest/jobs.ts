/** The checks that run as SLURM jobs. */
import type { ClusterNodeObject } from "@cluster-os/api";
import type { Captured } from "../../cluster/hosts.ts";
import { describeFailure, judgeJob, judgeLink } from "./judge.ts";
import { NAME } from "./objects.ts";
import { parseSinfo, ringRounds, SINFO_FORMAT, type Observed, type Target } from "./plan.ts";
import { failed, notTested, type Result } from "./results.ts";
import type { Session } from "./session.ts";

const SCRIPT = "/usr/lib/cluster-os/libexec/selftest-job";
/** For the node to finish the test's previous job. */
const QUEUE_SECONDS = 10;
/** For each part of a node's job. */
const PART_SECONDS = 10;
const JOB_SECONDS = 30;
/** The caller's variables, such as those of an allocation, would change the jobs. */
const CLEAN_ENVIRONMENT = ["env", "--ignore-environment", "--chdir=/", "PATH=/usr/bin:/bin", "HOME=/root"];

/** Returns SLURM's nodes, or why no job can be submitted. */
export async function observeSlurm(
  session: Session,
  nodes: readonly ClusterNodeObject[],
): Promise<Pick<Observed, "slurm"> & { results: readonly Result[] }> {
  const without = (result: Result) => ({ slurm: undefined, results: [result] });
  if (!nodes.some(({ status }) => status?.slurm?.slurmd !== undefined))
    return without(notTested("job", [], "the cluster has no SLURM"));
  if ((await session.run(10, ["test", "-e", SCRIPT])).exitCode !== 0)
    return without(notTested("job", [], "this server lacks SLURM; run the test on one that has it"));
  const sinfo = await session.run(15, [
    ...CLEAN_ENVIRONMENT,
    "sinfo",
    "--all",
    "--noheader",
    "--Node",
    `--format=${SINFO_FORMAT}`,
  ]);
  if (sinfo.exitCode !== 0)
    return without(
      failed("job", [], `sinfo fails: ${describeFailure(sinfo)}`, "run `kubectl describe slurmcluster`"),
    );
  return { slurm: parseSinfo(sinfo.stdout), results: [] };
}

/** Runs a job on each node, and then one on each link of a ring. A job of its own keeps a link that hangs from affecting others. */
export async function testJobs(session: Session, all: readonly Target[]): Promise<readonly Result[]> {
  const targets = all.filter(({ partitions }) => partitions.length > 0);
  if (targets.length === 0) return [];
  const script = (await session.run(10, ["cat", SCRIPT])).stdout;
  const volume = (await session.findVolume()) ?? "";
  const peers = all.flatMap(({ name, meshAddress }) => (meshAddress ? `${name}@${meshAddress}` : []));
  const jobs = await Promise.all(
    targets.map(async (target) => {
      const { hasStorage, gpus } = target;
      const parts = [
        ...(hasStorage ? [`--shared=${volume}`] : []),
        ...gpus.map(({ address, file }) => `${address}=${file}`),
        ...peers,
      ];
      const options = ["--mpi=none", ...(gpus.length > 0 ? [`--gres=gpu:${gpus.length}`] : [])];
      const job = await srun(session, script, [target], options, [
        "node",
        String(session.timeouts.seconds(PART_SECONDS)),
        ...parts,
      ]);
      return { target, job };
    }),
  );
  const results = jobs.flatMap(({ target, job }) => judgeJob(target, job));
  // A node that cannot run a job would make its links look bad.
  const ring = jobs.flatMap(({ target, job }) => (job.exitCode === 0 ? target : []));
  if (ring.length < 2) return [...results, notTested("mpi", [], "it needs two idle nodes that run jobs")];
  const testLink = async (pair: readonly Target[]): Promise<Result> => {
    const names = pair.map(({ name }) => name);
    if (partitionOf(pair) === undefined) return notTested("mpi", names, "they share no partition");
    return judgeLink(
      names,
      await srun(session, script, pair, ["--mpi=pmix", "--kill-on-bad-exit"], ["link"]),
    );
  };
  for (const round of ringRounds(ring)) results.push(...(await Promise.all(round.map(testLink))));
  return results;
}

function partitionOf(nodes: readonly Target[]): string | undefined {
  return nodes[0]?.partitions.find((name) => nodes.every(({ partitions }) => partitions.includes(name)));
}

/** The job is exclusive and has the lowest priority, so it starts only on nodes that no other job uses or is about to. */
function srun(
  session: Session,
  script: string,
  nodes: readonly Target[],
  options: readonly string[],
  args: readonly string[],
): Promise<Captured> {
  const { timeouts } = session;
  const argv = [
    ...[...CLEAN_ENVIRONMENT, "srun", `--job-name=${NAME}`, `--partition=${partitionOf(nodes)}`],
    ...[
      `--nodelist=${nodes.map(({ name }) => name).join()}`,
      `--nodes=${nodes.length}`,
      "--ntasks-per-node=1",
    ],
    ...["--exclusive", "--mem=256M", "--nice=1000000", `--immediate=${timeouts.seconds(QUEUE_SECONDS)}`],
    ...[
      `--time=${Math.ceil(timeouts.seconds(JOB_SECONDS) / 60)}`,
      ...options,
      "/usr/bin/python3",
      "-",
      ...args,
    ],
  ];
  return session.run(JOB_SECONDS, argv, script);
}
