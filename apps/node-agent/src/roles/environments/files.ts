import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import {
  EnvironmentBuild,
  EnvironmentBuildReport,
  ENVIRONMENTS_DESIRED_PATH,
  ENVIRONMENTS_REPORT_PATH,
  EnvironmentsDesired,
  EnvironmentsNodeStatus,
} from "@cluster-os/api";
import {
  ASSIGNED_BUILD_PATH,
  BUILD_REPORT_PATH,
  LATEST_DESIRED_PATH,
  parseJson,
  WAKE_PATH,
} from "@cluster-os/environments/node";
import { fileChanged } from "@cluster-os/host";
import { anyOf, type Trigger } from "@cluster-os/reconcile";
import { readFileIfExists, writeFileIfChanged } from "@cluster-os/std/drivers";
import type { z } from "zod";

/** The files that node-agent and environment-agent exchange. All are on local file systems. */
export class EnvironmentFiles {
  readonly #root: string;

  constructor(root = "/") {
    this.#root = root;
  }

  /** Fires when the result of {@link readDesired} may have changed. */
  get desiredChanged(): Trigger {
    return this.#changed(LATEST_DESIRED_PATH, ENVIRONMENTS_DESIRED_PATH);
  }

  /** Fires when the result of {@link readReport} may have changed. */
  get reportChanged(): Trigger {
    return this.#changed(ENVIRONMENTS_REPORT_PATH, ASSIGNED_BUILD_PATH, BUILD_REPORT_PATH);
  }

  async readDesired(): Promise<EnvironmentsDesired | undefined> {
    return (
      (await this.#read(LATEST_DESIRED_PATH, EnvironmentsDesired)) ??
      (await this.#read(ENVIRONMENTS_DESIRED_PATH, EnvironmentsDesired))
    );
  }

  /** The disk is written last: if it is full, environment-agent must still learn what to delete. */
  async writeDesired(desired: EnvironmentsDesired, nodeName: string): Promise<void> {
    const withoutBuilds = { ...desired, builds: [] };
    const changes = [
      await this.#write(LATEST_DESIRED_PATH, withoutBuilds),
      await this.#write(ASSIGNED_BUILD_PATH, desired.builds.find(({ node }) => node === nodeName) ?? null),
    ];
    if (changes.includes(true)) await writeFile(join(this.#root, WAKE_PATH), "");
    await this.#write(ENVIRONMENTS_DESIRED_PATH, withoutBuilds);
  }

  /** After a boot there is no report, and nothing is mounted. */
  async readReport(): Promise<EnvironmentsNodeStatus> {
    const report = (await this.#read(ENVIRONMENTS_REPORT_PATH, EnvironmentsNodeStatus)) ?? { images: [] };
    const assigned = await this.#read(ASSIGNED_BUILD_PATH, EnvironmentBuild);
    const build = await this.#read(BUILD_REPORT_PATH, EnvironmentBuildReport);
    return build && build.id === assigned?.id ? { ...report, build } : report;
  }

  #changed(...paths: readonly string[]): Trigger {
    return anyOf(...paths.map((path) => fileChanged(join(this.#root, path))));
  }

  async #read<T>(path: string, schema: z.ZodType<T>): Promise<T | undefined> {
    return parseJson((await readFileIfExists(join(this.#root, path)))?.toString("utf8"), schema);
  }

  #write(path: string, value: unknown): Promise<boolean> {
    return writeFileIfChanged(join(this.#root, path), JSON.stringify(value), { mode: 0o600 });
  }
}
