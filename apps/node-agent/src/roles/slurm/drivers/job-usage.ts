import { join } from "node:path";
import type { DesiredEnvironment } from "@cluster-os/api";
import { jobFiles, LOAN_SCRIPT } from "@cluster-os/slurm";
import { readFileIfExists } from "@cluster-os/std/drivers";
import type { JobUsage } from "../report.ts";

/** A long queue is read over several passes, so that the controller's other work is not delayed. */
const JOBS_PER_PASS = 500;

/** A command that selects an environment, with its arguments. A name elsewhere, as in a path, must not delay a deletion. */
const LOAD_COMMAND = /(?<=\b(?:module|ml|activate|conda run|cluster-os\/run))[ \t][^\n;&|#]*/g;

function loadsByName(script: string, name: string): boolean {
  const commands = script.replaceAll("\\\n", " ").match(LOAD_COMMAND) ?? [];
  return commands
    .join(" ")
    .split(/[\s"'=)>]+/)
    .includes(name);
}

/**
 * Finds the versions of software environments that unfinished jobs name. Age alone does not show that: a new job inherits an old
 * version from the shell or job that submitted it, or loads NAME/ID. A script that loads NAME counts only while that environment
 * is being deleted, because no other default follows.
 */
export class JobUsageReader {
  readonly #stateDirectory: string;
  #searchedFor = "";
  /** By job. A loan has no list: it can run indefinitely, and must not keep versions by its age. */
  #found = new Map<number, readonly string[] | undefined>();

  constructor(stateDirectory: string) {
    this.#stateDirectory = stateDirectory;
  }

  /** `jobs` are in ascending order. `jobEnvironments` is absent until all of them have been read. */
  async read(
    jobs: readonly number[],
    versions: readonly string[],
    environments: readonly DesiredEnvironment[] = [],
  ): Promise<JobUsage> {
    const deleted = environments.filter(({ deleting }) => deleting === true);
    const searchedFor = JSON.stringify([versions.toSorted(), deleted]);
    const kept = new Set(searchedFor === this.#searchedFor ? jobs : []);
    this.#searchedFor = searchedFor;
    this.#found = new Map([...this.#found].filter(([job]) => kept.has(job)));

    const unread = jobs.filter((job) => !this.#found.has(job));
    for (const job of unread.slice(0, JOBS_PER_PASS)) {
      const files = await Promise.all(
        jobFiles(job).map((path) => readFileIfExists(join(this.#stateDirectory, path))),
      );
      const [, script] = files;
      const loaded = deleted
        .filter(({ name }) => loadsByName(script?.toString() ?? "", name))
        .map((one) => one.default);
      this.#found.set(
        job,
        script?.includes(LOAN_SCRIPT)
          ? undefined
          : versions.filter((id) => loaded.includes(id) || files.some((file) => file?.includes(id))),
      );
    }
    const others = jobs.filter((job) => !this.#found.has(job) || this.#found.get(job) !== undefined);
    const jobIds = { lowest: others[0] ?? 0, highest: others.at(-1) ?? 0 };
    if (unread.length > JOBS_PER_PASS) return { jobIds };
    return {
      jobIds,
      jobEnvironments: [...new Set([...this.#found.values()].flatMap((ids) => ids ?? []))].sort(),
    };
  }
}
