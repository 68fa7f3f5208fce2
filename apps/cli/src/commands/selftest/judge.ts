/** Turns the output of jobs into results, and compares the results of nodes and links. */
import { parseJson } from "@cluster-os/std";
import { z } from "zod";
import type { Captured } from "../../cluster/hosts.ts";
import { redactText } from "../support-bundle/redact.ts";
import type { Target } from "./plan.ts";
import { failed, notTested, passed, warned, type Check, type Result } from "./results.ts";

const Measurement = z.union([z.object({ value: z.number() }), z.object({ error: z.string() })]);
/** The exit codes of timeout(1). */
const TIMED_OUT = [124, 137];
const BUSY =
  /Unable to allocate resources: (Requested nodes are busy|Immediate execution|Requested (node|partition) configuration not available|Required node not available)/;

interface Limits {
  /** How many times slower than its peers is too slow, if it also exceeds `noticeable`. */
  readonly factor: number;
  readonly noticeable: number;
  /** Too slow even without a faster peer. */
  readonly worst: number;
  readonly next: string;
}

/** In milliseconds. For `mpi`, that is the time of a gigabit, so a port at 100 Mbit/s takes more than 10,000. */
const LIMITS: Partial<Record<Check, Limits>> = {
  job: {
    factor: 4,
    noticeable: 0,
    worst: Infinity,
    next: "check the cooling and the firmware's power settings of",
  },
  disk: { factor: 10, noticeable: 20, worst: 100, next: "check the health of the system disk (smartctl) of" },
  home: {
    factor: 10,
    noticeable: 100,
    worst: 1000,
    next: "run `cluster-os status`, and check the network of",
  },
  mpi: { factor: 4, noticeable: 0, worst: 10_000, next: "check the cable and the switch port of" },
};

/** Why a program failed, in one line. */
export function describeFailure({ exitCode, stderr }: Captured): string {
  if (TIMED_OUT.includes(exitCode)) return "no result in time";
  const line = stderr.split("\n").find((one) => /\w/.test(one) && !/^srun: job \d+ /.test(one));
  return redactText(line ?? `exit code ${exitCode}`).slice(0, 200);
}

function outputOf({ stdout }: Captured): Readonly<Record<string, unknown>> {
  const lines = stdout.split("\n").map((line) => parseJson(z.looseObject({}), line) ?? {});
  return Object.fromEntries(lines.flatMap((line) => Object.entries(line)));
}

export function judgeJob({ name, hasStorage, gpus }: Target, job: Captured): readonly Result[] {
  if (BUSY.test(job.stderr)) return [notTested("job", [name], "SLURM could not start it at once")];
  const output = outputOf(job);
  if (output["host"] === undefined) return [failed("job", [name], describeFailure(job))];
  if (output["host"] !== name) return [failed("job", [name], "it ran on another node")];
  const judge = (check: Check, key: string, describe: (value: number) => string): Result => {
    const seen = Measurement.safeParse(output[key]).data ?? { error: describeFailure(job) };
    const about = check === "gpu" ? `${key}: ` : "";
    if ("error" in seen) return failed(check, [name], about + seen.error);
    return passed(
      check,
      [name],
      about + describe(seen.value),
      check === "gpu" ? undefined : round(seen.value),
    );
  };
  const results = [
    judge("job", "cpu", (ms) => `computed in ${round(ms)} ms`),
    judge("disk", "disk", (ms) => `flush in ${round(ms)} ms`),
    ...(hasStorage ? [judge("home", "shared", (ms) => `flush in ${round(ms)} ms`)] : []),
    ...gpus.map(({ address }) =>
      judge("gpu", address, (bytes) => (bytes > 0 ? "CUDA copies to and from it" : "a job can open it")),
    ),
  ];
  if (job.exitCode !== 0 && results.every(({ result }) => result === "passed"))
    results[0] = failed("job", [name], `it did not end: ${describeFailure(job)}`);
  const unreachable = z.array(z.string()).safeParse(output["unreachable"]).data;
  if (unreachable?.length === 0) results.push(passed("link", [name], "reaches all tested nodes"));
  return [
    ...results,
    ...(unreachable ?? []).map((peer) => failed("link", [name, peer].sort(), "no reply to ping")),
  ];
}

export function judgeLink(nodes: readonly string[], job: Captured): Result {
  if (BUSY.test(job.stderr)) return notTested("mpi", nodes, "SLURM could not start it at once");
  const output = outputOf(job);
  if (output["lacksMpi"]) return notTested("mpi", nodes, "python3-mpi4py is not installed");
  const seen = Measurement.safeParse(output["link"]).data ?? { error: describeFailure(job) };
  if ("error" in seen) return failed("mpi", nodes, seen.error);
  return passed("mpi", nodes, `${round(seen.value)} Mbit/s`, round(seen.value));
}

function round(value: number): number {
  return Number(value.toPrecision(3));
}

/** Warns about slow nodes and links, and attributes bad links to the node that they have in common. */
export function compare(results: readonly Result[]): readonly Result[] {
  // Both ends report a blocked link.
  const distinct = [...new Map(results.map((result) => [JSON.stringify(result), result])).values()];
  const slowed = mergeStorageFailures(distinct).map((result) => judgeSpeed(result, results));
  return slowed.map((result) => {
    const { check, nodes, detail } = result;
    if (!isBad(result)) return result;
    const culprit = culpritOf(result, slowed);
    const own =
      culprit === undefined
        ? result
        : {
            ...result,
            nodes: [culprit],
            detail: `with ${nodes.find((node) => node !== culprit)}: ${detail}`,
          };
    if (result.result === "failed")
      return culprit === undefined ? result : failed(check, own.nodes, own.detail);
    return own.next === undefined ? warned(own, `${LIMITS[check]?.next} ${own.nodes.join(" and ")}`) : own;
  });
}

/** If storage fails on every node, none of them is the cause. One blocked link can stall it for all. */
function mergeStorageFailures(results: readonly Result[]): readonly Result[] {
  const homes = results.filter(({ check, result }) => check === "home" && result !== "not-tested");
  if (homes.length < 2 || homes.some(({ result }) => result !== "failed")) return results;
  // A node without a job has only the result of its volume.
  const affected = homes.flatMap(({ nodes }) => nodes);
  const writers = results.filter(({ check, result }) => check === "volume" && result === "passed");
  if (writers.flatMap(({ nodes }) => nodes).some((node) => !affected.includes(node))) return results;
  const next = "fix failed nodes and links first, then run `cluster-os status`";
  return [
    ...results.filter((one) => !homes.includes(one)),
    failed("home", [], `on all tested nodes: ${homes[0]?.detail}`, next),
  ];
}

function isBad({ result }: Result): boolean {
  return result === "failed" || result === "warning";
}

/** The reference is the best quarter, not the median: one bad node of three slows two of the three links. */
function judgeSpeed(result: Result, all: readonly Result[]): Result {
  const { check, value, detail } = result;
  const limits = LIMITS[check];
  if (!limits || value === undefined) return result;
  const costOf = (measured: number): number => (check === "mpi" ? 1e6 / measured : measured);
  const values = all.flatMap((one) => (one.check === check ? (one.value ?? []) : []));
  const usual =
    values.toSorted((a, b) => costOf(a) - costOf(b))[Math.floor((values.length - 1) / 4)] ?? value;
  if (costOf(value) > Math.max(limits.noticeable, limits.factor * costOf(usual)))
    return { ...result, result: "warning", detail: `${detail}, but others reach ${usual}` };
  return costOf(value) > limits.worst
    ? { ...result, result: "warning", detail: `${detail}, which is slow` }
    : result;
}

/** The end of a bad link that has another bad link, unless both ends have. */
function culpritOf({ check, nodes, result }: Result, all: readonly Result[]): string | undefined {
  const links = all.filter((one) => one.check === check && one.nodes.length === 2);
  if (nodes.length !== 2) return undefined;
  const culprits = nodes.filter(
    (node) => links.filter((one) => one.nodes.includes(node) && one.result === result).length > 1,
  );
  return culprits.length === 1 ? culprits[0] : undefined;
}
