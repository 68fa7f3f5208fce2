import type { SlurmConfig } from "@cluster-os/api";
import { withFile, withListItems } from "./extend.ts";
import { EMPTY_HOOKS } from "./templates/job-submit.ts";

const SCRIPT = "job_submit.lua";

/** Appends a part to the script that slurmctld runs for each submission. A site's own plugins run first. */
export function withSubmitHooks(config: SlurmConfig, hooks: string): SlurmConfig {
  const script = `${config.files[SCRIPT] ?? EMPTY_HOOKS}\ndo${hooks}end\n`;
  return withFile(withListItems(config, "JobSubmitPlugins", ["lua"]), SCRIPT, script);
}
