/** The files that node-agent and environment-agent exchange. They are in memory, so they work on a full disk. */
import { ENVIRONMENTS_RUN_DIRECTORY } from "@cluster-os/api";
import type { z } from "zod";

/** The latest EnvironmentsDesired. After a boot, the copy on disk applies until node-agent writes this one. */
export const LATEST_DESIRED_PATH = `${ENVIRONMENTS_RUN_DIRECTORY}/desired.json`;

/** This node's EnvironmentBuild, or `null`. */
export const ASSIGNED_BUILD_PATH = `${ENVIRONMENTS_RUN_DIRECTORY}/build.json`;

/** The EnvironmentBuildReport of the last attempt. */
export const BUILD_REPORT_PATH = `${ENVIRONMENTS_RUN_DIRECTORY}/build-report.json`;

/** While this file exists, systemd starts `environment-agent sync`. */
export const WAKE_PATH = `${ENVIRONMENTS_RUN_DIRECTORY}/wake`;

/** Undefined if the text is missing, is not JSON or does not match the schema. */
export function parseJson<T>(text: string | undefined, schema: z.ZodType<T>): T | undefined {
  try {
    return schema.parse(JSON.parse(text ?? ""));
  } catch {
    return undefined;
  }
}
