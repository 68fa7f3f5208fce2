/** Turns the selectors of run.ts into scenario files. A scenario is named `subject/file`, after scenarios/subject/file.test.ts. */
import { globSync } from "node:fs";
import { join } from "node:path";
import type { Declaration } from "./declaration.ts";

const SUFFIX = ".test.ts";

type Filter = (declaration: Declaration, name: string) => boolean;

/** Selectors that cut across subjects. */
export const GROUPS: ReadonlyMap<string, Filter> = new Map<string, Filter>([
  ["all", needsOnlyContainers],
  ["lab", ({ group }) => group === "lab"],
  ["resilience", ({ group }) => group === "resilience"],
  ["cluster", ({ group }) => group === "cluster" || group === "lab" || group === "resilience"],
  ["long", ({ group }) => group === "long"],
  ["full", () => true],
]);

/** `compat` builds the packages of the releases, and `conformance` Kubernetes' e2e suite. */
function needsOnlyContainers({ capabilities = [], needs = [] }: Declaration, name: string): boolean {
  const needsKernel = capabilities.includes("own-kernel") || capabilities.includes("shipped-kernel");
  return !needsKernel && needs.length === 0 && !["compat", "conformance"].includes(subjectOf(name));
}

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

/** The scenarios whose declarations {@link select} needs. Throws SelectionError for an unknown selector. */
export function candidatesOf(selectors: readonly string[], scenarios: readonly string[]): readonly string[] {
  if (selectors.length === 0) throw new SelectionError(`no selector was given\n${usage(scenarios)}`);
  const mayMatch = (selector: string, name: string): boolean =>
    GROUPS.has(selector) || isNamed(selector, name);
  const unknown = selectors.find((selector) => !scenarios.some((name) => mayMatch(selector, name)));
  if (unknown !== undefined) throw new SelectionError(`unknown selector "${unknown}"\n${usage(scenarios)}`);
  return scenarios.filter((name) => selectors.some((selector) => mayMatch(selector, name)));
}

/** The selected scenarios in the order of the selectors, each once. */
export function select(
  selectors: readonly string[],
  declared: ReadonlyMap<string, Declaration>,
): ReadonlyMap<string, Declaration> {
  return new Map(
    selectors.flatMap((selector) =>
      [...declared].filter(
        ([name, declaration]) => GROUPS.get(selector)?.(declaration, name) ?? isNamed(selector, name),
      ),
    ),
  );
}

function isNamed(selector: string, scenario: string): boolean {
  return scenario === selector || subjectOf(scenario) === selector;
}

function subjectOf(scenario: string): string {
  return scenario.split("/", 1).join("");
}

function usage(scenarios: readonly string[]): string {
  const subjects = [...Map.groupBy(scenarios, subjectOf)];
  return [
    "Name one or more groups, subjects or single scenarios.",
    `Groups: ${[...GROUPS.keys()].join(" ")}`,
    "Subjects and their scenarios:",
    ...subjects.map(([subject, names]) => `  ${subject}: ${names.join(" ")}`),
  ].join("\n");
}
