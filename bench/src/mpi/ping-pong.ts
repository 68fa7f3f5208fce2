import { readFile } from "node:fs/promises";
import type { Machine } from "@cluster-os/lab";
import type { Sample } from "./rows.ts";

const PROGRAM = "/var/tmp/bench-ping-pong";
/** Containers share the host's CPUs, and SLURM binds the jobs of each to the same one. This gives each rank its own. A guest has only one. */
const RANK = `
if [ -w /sys/fs/cgroup/cpuset/cgroup.procs ]; then echo $$ >/sys/fs/cgroup/cpuset/cgroup.procs; fi
[ "$(nproc --all)" = 1 ] || taskset --cpu-list --pid "$SLURM_PROCID" $$ >/dev/null || echo "rank $SLURM_PROCID has no CPU of its own" >&2
exec ${PROGRAM}`;
const TABLE = "table inet cluster_os";

export type Pair = readonly [Machine, Machine];

export async function compile(pair: Pair): Promise<void> {
  const stdin = await readFile(new URL("ping-pong.c", import.meta.url));
  await Promise.all(pair.map((one) => one.run(["mpicc", "-O2", "-o", PROGRAM, "-x", "c", "-"], { stdin })));
}

/** One job on both machines. `variables` are NAME=value. */
export async function pingPong(pair: Pair, variables: readonly string[] = []): Promise<Sample> {
  const nodes = (await onBoth(pair, "hostname")).join();
  const srun = [
    "srun",
    "--quiet",
    "--nodes=2",
    `--nodelist=${nodes}`,
    "--time=1",
    "--immediate=60",
    "--chdir=/",
  ];
  const before = await wireguardSeconds(pair);
  // A rank that spins would take its CPU from WireGuard.
  const env = ["env", "OMPI_MCA_mpi_yield_when_idle=1", ...variables];
  const output = await pair[0].run([...env, ...srun, "sh", "-c", RANK], { stderr: "inherit" });
  const result = JSON.parse(output) as Omit<Sample, "wireguardS">;
  return { ...result, wireguardS: (await wireguardSeconds(pair)) - before };
}

/** The same over eth0 with the nodes' firewall off. bootstrap turns it on again every 30 seconds, and such a run is repeated. */
export async function barePingPong(pair: Pair): Promise<Sample> {
  try {
    for (let attempt = 0; attempt < 8; attempt += 1) {
      await onBoth(pair, "nft", `add ${TABLE} { flags dormant; }`);
      const sample = await pingPong(pair, ["OMPI_MCA_btl_tcp_if_include=eth0"]);
      if ((await onBoth(pair, "nft", `list ${TABLE}`)).every((text) => text.includes("dormant")))
        return sample;
    }
    throw new Error("no run ended before bootstrap restored the firewall; repeat this on an idle host");
  } finally {
    await onBoth(pair, "nft", `add ${TABLE}`);
  }
}

async function wireguardSeconds(pair: Pair): Promise<number> {
  // User and system time in ticks of 10 ms: see proc_pid_stat(5).
  const script = "if pid=$(pidof -s wireguard-go); then awk '{ print $14 + $15 }' /proc/$pid/stat; fi";
  return (await onBoth(pair, "sh", "-c", script)).reduce((sum, ticks) => sum + Number(ticks) / 100, 0);
}

function onBoth(pair: Pair, ...argv: readonly string[]): Promise<string[]> {
  return Promise.all(pair.map(async (one) => (await one.run(argv)).trim()));
}
