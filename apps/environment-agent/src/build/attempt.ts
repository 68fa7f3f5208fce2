import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { ENVIRONMENT_FILES, environmentPrefix, type EnvironmentBuild } from "@cluster-os/api";
import {
  BUILD_REPORT_PATH,
  builderFailure,
  failedBuild,
  runningBuild,
  succeededBuild,
  type BuildState,
} from "@cluster-os/environments/node";
import { describeError } from "@cluster-os/std";
import { readFileIfExists, writeFileAtomic } from "@cluster-os/std/drivers";
import { hasCode, READABLE, writeJson } from "../drivers/files.ts";
import type { Units } from "../drivers/units.ts";
import { readOpenBuild } from "../state.ts";
import { claimStored, LOCKS_DIRECTORY, requireStore, storedPath } from "../store/store.ts";
import { publish } from "./publish.ts";
import { copyUploads } from "./uploads.ts";
import { OUTPUT, prepareWorkspace, readBuilderText, readLastEvent } from "./workspace.ts";

const POLL_MS = 500;

/** One attempt to build a version, or to verify an imported one. */
export class Attempt {
  readonly #build: EnvironmentBuild;
  readonly #units: Units;
  readonly #lockPath: string;
  #stage = "Starting";
  #hasSharedLock = false;

  constructor(build: EnvironmentBuild, units: Units) {
    this.#build = build;
    this.#units = units;
    this.#lockPath = join(LOCKS_DIRECTORY, build.lockKey);
  }

  /** Reports progress, and returns the final state. */
  async run(): Promise<BuildState> {
    try {
      await this.#report("Starting", "Preparing the build");
      await requireStore();
      return await (this.#build.image ? this.#verifyImport(this.#build.image) : this.#buildImage());
    } catch (error) {
      // A full Ceph rejects new files with EACCES.
      const hint = hasCode(error, "EACCES") ? "; shared storage may be full: see cluster-os status" : "";
      if (!hasCode(error, "ENOSPC", "EDQUOT"))
        return this.#failed("InternalError", describeError(error) + hint);
      const disk = this.#stage === "Starting" ? "the node's disk" : "the shared file system";
      return this.#failed("DiskFull", `${disk} is full; free some space or remove an environment`);
    }
  }

  async #verifyImport({ id, digest }: NonNullable<EnvironmentBuild["image"]>): Promise<BuildState> {
    await this.#report("Verifying", "Checking the imported image");
    const manifest = await claimStored(id);
    if (manifest?.digest === digest && manifest.prefix === environmentPrefix(id))
      return succeededBuild(manifest);
    const message = `${storedPath(id)} has no intact image with the digest ${digest}; run cluster-os env import again`;
    return this.#failed("InvalidImage", message, false);
  }

  async #buildImage(): Promise<BuildState> {
    const lock = await readFileIfExists(this.#lockPath);
    this.#hasSharedLock = lock !== undefined;
    await prepareWorkspace(this.#build, lock);
    const missing = await copyUploads(this.#build);
    if (missing !== undefined) {
      const message = `the cluster has no intact copy of the local package ${missing}; run cluster-os env update ${this.#build.name} -f FILE`;
      return this.#failed("InvalidRequest", message, false);
    }
    const result = await this.#followBuilder();
    if (result === undefined)
      return this.#failed("Cancelled", "the build is no longer assigned to this node");
    if (result !== "success") return failedBuild(builderFailure(await readLastEvent(), result));
    await this.#report("Publishing", "Copying the image to the shared file system");
    return succeededBuild(await publish());
  }

  /** The result of the builder's unit, or undefined if the build was withdrawn. */
  async #followBuilder(): Promise<string | undefined> {
    const running = this.#units.runBuilder();
    try {
      while ((await readOpenBuild())?.build.id === this.#build.id) {
        const result = await Promise.race([running, setTimeout(POLL_MS, undefined)]);
        const event = await readLastEvent();
        if (event?.event === "progress") await this.#report(event.stage, event.message);
        await this.#shareLock();
        if (result !== undefined) return result;
      }
      return undefined;
    } finally {
      await this.#units.stopBuilder();
      await running;
    }
  }

  /** If this node is lost, the next one builds the same packages. */
  async #shareLock(): Promise<void> {
    const lock = this.#hasSharedLock ? undefined : await readBuilderText(OUTPUT, ENVIRONMENT_FILES.lock);
    if (lock === undefined) return;
    await writeFileAtomic(this.#lockPath, lock, { ...READABLE, writer: this.#build.id });
    this.#hasSharedLock = true;
  }

  #report(stage: string, message: string): Promise<void> {
    this.#stage = stage;
    return writeJson(BUILD_REPORT_PATH, { id: this.#build.id, ...runningBuild(stage, message) });
  }

  #failed(reason: string, message: string, retryable = true): BuildState {
    return failedBuild({ stage: this.#stage, reason, message, retryable });
  }
}
