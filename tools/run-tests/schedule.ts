/** Decides which checks of a full run are due, in which order, and which of them fit into the time. */
import { BUILDS, type Build, type Check } from "./plan.ts";

/** The code that was tested. */
export interface Source {
  readonly version: string;
  readonly commit: string;
  /** Of the checkout's files. Unlike the commit, it covers edits that are not committed. */
  readonly digest: string;
}

export interface Result extends Source {
  readonly name: string;
  readonly driver?: string;
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  readonly minutes: number;
  readonly finishedAt: string;
}

export function titleOf({ name, driver }: Pick<Check, "name" | "driver">): string {
  return driver === undefined ? name : `${name} on ${driver}`;
}

/**
 * The checks that have not passed on this digest: the failed ones, those that never ran, and then the others from the oldest on.
 * The time of a check's last run replaces its estimate, if that run passed.
 */
export function dueChecks(
  checks: readonly Check[],
  results: readonly Result[],
  digest: string | undefined,
): readonly Check[] {
  return checks
    .flatMap((check) => {
      const last = results.find((result) => titleOf(result) === titleOf(check));
      if (last === undefined) return { check, rank: 1, at: 0 };
      const at = Date.parse(last.finishedAt);
      if (last.failed > 0) return { check, rank: 0, at };
      return last.digest === digest ? [] : { check: { ...check, minutes: last.minutes }, rank: 2, at };
    })
    .sort((left, right) => left.rank - right.rank || left.at - right.at)
    .map(({ check }) => check);
}

export interface Runner {
  readonly minutesLeft: () => number;
  /** Resolves to whether it succeeded. */
  readonly build: (build: Build) => Promise<boolean>;
  readonly run: (check: Check) => Promise<unknown>;
}

/** Runs each check that fits, after its builds. Returns one line for each of the others. */
export async function runWhatFits(checks: readonly Check[], runner: Runner): Promise<readonly string[]> {
  const built = new Map<Build, boolean>();
  const attempt = async (check: Check): Promise<string | undefined> => {
    const broken = check.needs.find((build) => built.get(build) === false);
    if (broken !== undefined) return `the stage ${broken} failed`;
    const missing = check.needs.filter((build) => !built.has(build));
    const minutes = missing.reduce((total, build) => total + BUILDS[build].minutes, check.minutes);
    if (minutes > runner.minutesLeft()) return `it needs about ${minutes} min`;
    const [next] = missing;
    if (next === undefined) return runner.run(check).then(() => undefined);
    built.set(next, await runner.build(next));
    // The build may have taken longer than its estimate.
    return attempt(check);
  };
  const left: string[] = [];
  for (const check of checks) {
    const reason = await attempt(check);
    if (reason !== undefined) left.push(`${titleOf(check)} (${reason})`);
  }
  return left;
}
