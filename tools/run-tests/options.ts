import { parseArgs } from "node:util";
import { UsageError } from "./plan.ts";

export interface Options {
  readonly stages: readonly string[];
  /** Whether to run only what is due, with the builds that it needs. */
  readonly resumes: boolean;
  /** Whether a check that has passed on this code is due too. */
  readonly again: boolean;
  readonly minutes: number;
  readonly isCi: boolean;
  readonly records: boolean;
  readonly usesRunningLab: boolean;
  readonly scenarioEnv: Readonly<Record<string, string>>;
  readonly mochaOptions: readonly string[];
}

/** Each of these makes a scenario test something other than its name says. */
const VARIANTS = ["CLUSTER_OS_VM_PART", "CLUSTER_OS_VM_NODES"];

const TEXT = { type: "string", default: "" } as const;

/** An empty value is the same as none, because make passes every variable. */
export function parseOptions(args: readonly string[], env: NodeJS.ProcessEnv): Options {
  const { values, positionals: stages } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      resume: { type: "boolean" },
      again: { type: "boolean" },
      minutes: TEXT,
      driver: TEXT,
      lab: TEXT,
      grep: TEXT,
    },
  });
  const { driver, lab, grep, again = false } = values;
  const minutes = Number(values.minutes || Infinity);
  if (!(minutes > 0))
    throw new UsageError(`MINUTES must be a number above 0, such as 150, not "${values.minutes}"`);
  const isCi = !["", "false", "0"].includes(env["CI"] ?? "");
  const usesRunningLab = lab !== "" || env["CLUSTER_OS_USE_LAB"] !== undefined;
  const isVariant = env["KUBERNETES"] === "k3s" || VARIANTS.some((name) => env[name]);
  return {
    stages,
    resumes: values.resume === true || stages.includes("full") || values.minutes !== "",
    again,
    minutes,
    isCi,
    records: !(isCi || usesRunningLab || isVariant || grep),
    usesRunningLab,
    scenarioEnv: {
      ...(driver && { CLUSTER_OS_DRIVER: driver }),
      ...(lab && { CLUSTER_OS_LAB: lab, CLUSTER_OS_USE_LAB: "1", CLUSTER_OS_KEEP_LAB: "1" }),
    },
    mochaOptions: grep ? [`--grep=${grep}`] : [],
  };
}
