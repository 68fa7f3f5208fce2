import { join } from "node:path";
import { jobFiles } from "@cluster-os/slurm";
import { readFileIfExists } from "@cluster-os/std/drivers";
import type { JobUsage } from "../report.ts";

/** A long queue is read over several rounds, so that the controller's other work is not delayed. */
const JOBS_PER_ROUND = 500;

/**
 * Finds the versions of software environments that unfinished jobs name. Age alone does not tell: a new job inherits an
 * old version from the shell or job that submitted it, or loads NAME/ID.
 */
export class JobUsageReader {
  readonly #stateDirectory: string;
  #searchedFor = "";
  #found = new Map<number, readonly string[]>();

  constructor(stateDirectory: string) {
    this.#stateDirectory = stateDirectory;
  }

  /** `jobs` are in ascending order. `jobEnvironments` is absent until all of them have been read. */
  async read(jobs: readonly number[], versions: readonly string[]): Promise<JobUsage> {
    const searchedFor = versions.toSorted().join();
    const kept = new Set(searchedFor === this.#searchedFor ? jobs : []);
    this.#searchedFor = searchedFor;
    this.#found = new Map([...this.#found].filter(([job]) => kept.has(job)));

    const unread = jobs.filter((job) => !this.#found.has(job));
    for (const job of unread.slice(0, JOBS_PER_ROUND)) {
      const files = await Promise.all(
        jobFiles(job).map((path) => readFileIfExists(join(this.#stateDirectory, path))),
      );
      this.#found.set(
        job,
        versions.filter((id) => files.some((file) => file?.includes(id))),
      );
    }
    const jobIds = { lowest: jobs[0] ?? 0, highest: jobs.at(-1) ?? 0 };
    if (unread.length > JOBS_PER_ROUND) return { jobIds };
    return { jobIds, jobEnvironments: [...new Set([...this.#found.values()].flat())].sort() };
  }
}
