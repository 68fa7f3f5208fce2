/** Turns the selectors of run.ts into scenario files. A scenario is named `subject/file`, after scenarios/subject/file.test.ts. */
import { globSync } from "node:fs";
import { join } from "node:path";

const SUFFIX = ".test.ts";

/** Subjects that `all` leaves out: `compat` needs the packages of the releases, and the others need QEMU. */
const NOT_IN_ALL = ["arm64", "compat", "image", "netboot", "usb", "vm"];

const LAB = [
  "control-plane/autopilot",
  "control-plane/departure",
  "doctor/doctor",
  "faults/node-faults",
  "formation/bare-nodes",
  "operator/operator",
  "security/revocation",
  "slurm/basics",
];

const RESILIENCE = ["faults/daemons", "faults/resilience", "slurm/controller", "slurm/site"];

/** Selectors that cut across subjects, each a list of other selectors. */
export const GROUPS: ReadonlyMap<string, readonly string[]> = new Map([
  ["lab", LAB],
  ["resilience", RESILIENCE],
  [
    "cluster",
    ["lab", "resilience", "network", "storage", "hpc", "kubernetes", "jupyter", "environments/environments"],
  ],
  [
    "long",
    [
      "control-plane/five-voters",
      "control-plane/lost-servers",
      "control-plane/promotion-cut",
      "data-safety/data-safety",
      "first-week/first-week",
      "environments/pytorch",
      "faults/flapping",
      "formation/growth",
      "formation/merge",
      "pool/pool",
      "recovery/after-recovery",
      "recovery/recover-from-a-copy",
      "recovery/start-without-api",
      "security/kubelet-certificate",
      "slurm/auth",
      "slurm/moves",
      "vm/slurm",
    ],
  ],
]);

/** A command line that selects nothing, or something that does not exist. */
export class SelectionError extends Error {}

/** The names of all scenarios in this checkout, sorted. */
export function findScenarios(): readonly string[] {
  return globSync(`**/*${SUFFIX}`, { cwd: join(import.meta.dirname, "scenarios") })
    .map((file) => file.slice(0, -SUFFIX.length))
    .toSorted();
}

/** A scenario's file, relative to e2e/. */
export function fileOf(scenario: string): string {
  return `scenarios/${scenario}${SUFFIX}`;
}

/** Selectors come first. Everything from the first option on belongs to mocha. */
export function splitArguments(args: readonly string[]): {
  readonly selectors: readonly string[];
  readonly options: readonly string[];
} {
  const firstOption = args.findIndex((arg) => arg.startsWith("-"));
  const end = firstOption === -1 ? args.length : firstOption;
  return { selectors: args.slice(0, end), options: args.slice(end) };
}

/** The selected scenarios in the order of the selectors, each once. */
export function select(selectors: readonly string[], scenarios: readonly string[]): readonly string[] {
  if (selectors.length === 0) throw new SelectionError(`no selector was given\n${usage(scenarios)}`);
  return [...new Set(selectors.flatMap((selector) => expand(selector, scenarios)))];
}

function expand(selector: string, scenarios: readonly string[]): readonly string[] {
  if (selector === "all") return scenarios.filter((name) => !NOT_IN_ALL.includes(subjectOf(name)));
  const group = GROUPS.get(selector);
  if (group) return select(group, scenarios);
  const found = scenarios.filter((name) => name === selector || subjectOf(name) === selector);
  if (found.length === 0) throw new SelectionError(`unknown selector "${selector}"\n${usage(scenarios)}`);
  return found;
}

function subjectOf(scenario: string): string {
  return scenario.split("/", 1).join("");
}

function usage(scenarios: readonly string[]): string {
  const subjects = [...Map.groupBy(scenarios, subjectOf)];
  return [
    "Name one or more groups, subjects or single scenarios.",
    `Groups: all ${[...GROUPS.keys()].join(" ")}`,
    "Subjects and their scenarios:",
    ...subjects.map(([subject, names]) => `  ${subject}: ${names.join(" ")}`),
  ].join("\n");
}
