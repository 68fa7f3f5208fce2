import { percentile } from "../latencies.ts";

export const PLACES = ["local", "nfs", "home"] as const;

/** The output of work.sh in each place. */
export type HomeRun = Readonly<Record<(typeof PLACES)[number], string>>;

export const HEADERS = ["Work", "Local (s)", "NFS (s)", "`/home` (s)", "Ratio (to NFS)", "Aim (at most)"];

const WORK = [
  ["unpack", "Unpack 5,000 small files", 1.5],
  ["copy", "Copy them", 1.5],
  ["delete", "Delete them", 1.5],
  ["status", "`git status`, warm", 1.5],
  ["import", "`import` from a venv, warm", 1.5],
  ["write", "Write and flush 1 GiB", 3],
  ["read", "Read it, without the client's cache", 1.5],
] as const;

/** Medians. Each ratio is taken within one run, so that the host's load affects both sides alike. */
export function homeRows(runs: readonly HomeRun[]): (readonly string[])[] {
  const median = (of: (run: HomeRun) => number): string => {
    const values = runs.map(of).toSorted((left, right) => left - right);
    return percentile(values, 0.5).toFixed(2);
  };
  return WORK.map(([name, title, aim]) => [
    title,
    ...PLACES.map((place) => median((run) => secondsOf(run[place], name))),
    median(({ home, nfs }) => secondsOf(home, name) / secondsOf(nfs, name)),
    String(aim),
  ]);
}

function secondsOf(output: string, name: string): number {
  const ms = new RegExp(`^${name} (\\d+) `, "m").exec(output)?.[1];
  if (ms === undefined) throw new Error(`work.sh printed no time for ${name}:\n${output}`);
  return Number(ms) / 1000;
}
