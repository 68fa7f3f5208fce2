/** Decides which stages run, and in which order. */

/** Deterministic and CPU-bound, so they can run at low priority while the tests wait for timers and servers. */
const BACKGROUND = ["format", "typecheck", "lint", "simulation", "python"] as const;
const FOREGROUND = ["builds", "unit", "repository"] as const;
/** These run one at a time with the host to themselves. */
const EXCLUSIVE = [
  "smoke",
  "mutants",
  "daily-seeds",
  "samples",
  "machines",
  "vm",
  "lab",
  "resilience",
  "images",
  "release",
  "arm64-image",
] as const;

export const STAGE_NAMES = [...BACKGROUND, ...FOREGROUND, ...EXCLUSIVE] as const;
export type NamedStage = (typeof STAGE_NAMES)[number];
/** `scenarios:<selector>` runs what e2e/run.ts selects. */
export type StageName = NamedStage | `scenarios:${string}`;

/** `make test`. */
const DEFAULT_STAGES: readonly StageName[] = [...BACKGROUND, ...FOREGROUND, "smoke"];

/** `make test-full`. Its scenarios include the stages smoke, lab and resilience. */
const FULL_STAGES: readonly StageName[] = [
  ...BACKGROUND,
  ...FOREGROUND,
  "mutants",
  "daily-seeds",
  "samples",
  "machines",
  "vm",
  "scenarios:full",
];

/** Estimates for two cores and warm caches. */
interface Cost {
  readonly minutes: number;
  readonly diskGib: number;
}

/** The stages whose output others need. A full run repeats them on demand, because another checkout may have recorded the results. */
export const BUILDS = {
  builds: { minutes: 3, diskGib: 4 },
  images: { minutes: 15, diskGib: 30 },
  release: { minutes: 10, diskGib: 10 },
  "arm64-image": { minutes: 45, diskGib: 20 },
} as const satisfies Partial<Record<NamedStage, Cost>>;
export type Build = keyof typeof BUILDS;

const STAGE_COST: Cost = { minutes: 15, diskGib: 4 };

/** A stage, or a scenario on a driver. */
export interface Check extends Cost {
  readonly name: string;
  readonly driver?: string;
  readonly needs: readonly Build[];
}

export interface Plan {
  /** Runs at the same time as `foreground`. */
  readonly background: readonly NamedStage[];
  readonly foreground: readonly NamedStage[];
  /** Runs after both have finished. */
  readonly exclusive: readonly NamedStage[];
  /** For e2e/run.ts. These scenarios run last. */
  readonly selectors: readonly string[];
}

export class UsageError extends Error {}

/** The plan for a command line: stage names, `full`, or nothing for the default stages. */
export function plan(args: readonly string[]): Plan {
  const requested =
    args.length === 0 ? DEFAULT_STAGES : args.flatMap((arg) => (arg === "full" ? FULL_STAGES : arg));
  const unknown = requested.filter((name) => !isScenarios(name) && !isNamedStage(name));
  if (unknown.length > 0) {
    throw new UsageError(
      `there is no stage ${unknown.join(", ")}; the stages are ${STAGE_NAMES.join(", ")}, scenarios:<selector> and full`,
    );
  }
  const chosen = (names: readonly NamedStage[]): NamedStage[] =>
    names.filter((name) => requested.includes(name));
  const [background, foreground] = [chosen(BACKGROUND), chosen(FOREGROUND)];
  const exclusive = chosen(EXCLUSIVE);
  const selectors = requested.filter(isScenarios).map((name) => name.slice("scenarios:".length));
  return foreground.length === 0
    ? { background: [], foreground: background, exclusive, selectors }
    : { background, foreground, exclusive, selectors };
}

/** The directory in dist/ of the release that the stage `release` signs with a temporary key. dist/release is the publisher's. */
export const TEST_RELEASE = "test-release";

/** The plan's stages, without the builds. */
export function stageChecks({ background, foreground, exclusive }: Plan): readonly Check[] {
  return [...background, ...foreground, ...exclusive]
    .filter((name) => !(name in BUILDS))
    .map((name) => ({
      name,
      ...STAGE_COST,
      needs: BACKGROUND.some((one) => one === name) ? [] : ["builds"],
    }));
}

export function isNamedStage(name: string): name is NamedStage {
  return STAGE_NAMES.some((known) => known === name);
}

function isScenarios(name: string): name is `scenarios:${string}` {
  return /^scenarios:[^-]/.test(name);
}
