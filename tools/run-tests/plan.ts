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

/** `make test-full`. The selector `all` includes the stages smoke, lab and resilience. */
const FULL_STAGES: readonly StageName[] = [
  ...BACKGROUND,
  ...FOREGROUND,
  "mutants",
  "daily-seeds",
  "samples",
  "machines",
  "vm",
  "images",
  "release",
  "arm64-image",
  "scenarios:all",
  "scenarios:compat",
  "scenarios:vm",
  "scenarios:image",
  "scenarios:usb",
  "scenarios:netboot",
  "scenarios:arm64",
];

export interface Plan {
  /** Runs at the same time as `foreground`. */
  readonly background: readonly StageName[];
  readonly foreground: readonly StageName[];
  /** Runs after both have finished. */
  readonly exclusive: readonly StageName[];
}

export class UsageError extends Error {}

/** The plan for a command line: stage names, `full`, or nothing for the default stages. */
export function plan(args: readonly string[]): Plan {
  const requested =
    args.length === 0 ? DEFAULT_STAGES : args.flatMap((arg) => (arg === "full" ? FULL_STAGES : arg));
  const unknown = requested.filter(
    (name) => !isScenarios(name) && !STAGE_NAMES.some((known) => known === name),
  );
  if (unknown.length > 0) {
    throw new UsageError(
      `there is no stage ${unknown.join(", ")}; the stages are ${STAGE_NAMES.join(", ")}, scenarios:<selector> and full`,
    );
  }
  const chosen = (names: readonly StageName[]): StageName[] =>
    names.filter((name) => requested.includes(name));
  const [background, foreground] = [chosen(BACKGROUND), chosen(FOREGROUND)];
  const exclusive = [...chosen(EXCLUSIVE), ...new Set(requested.filter(isScenarios))];
  return foreground.length === 0
    ? { background: [], foreground: background, exclusive }
    : { background, foreground, exclusive };
}

/** The directory in dist/ of the release that the stage `release` signs with a temporary key. dist/release is the publisher's. */
export const TEST_RELEASE = "test-release";

/** The environment of the plan's scenarios. If the plan builds a release, they test that one. */
export function scenarioEnvOf({ exclusive }: Plan): Readonly<Record<string, string>> {
  return exclusive.includes("release") ? { CLUSTER_OS_RELEASE_NAME: TEST_RELEASE } : {};
}

export function isScenarios(name: string): name is `scenarios:${string}` {
  return /^scenarios:[^-]/.test(name);
}
