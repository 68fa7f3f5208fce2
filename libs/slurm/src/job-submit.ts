import type { SlurmConfig } from "@cluster-os/api";
import { parameterIn, withFile, withListItems } from "./extend.ts";
import { EMPTY_HOOKS } from "./templates/job-submit.ts";

const SCRIPT = "job_submit.lua";

/** Whether the site has installed a script of its own, which must not be replaced. */
export function hasSiteScript({ files }: SlurmConfig): boolean {
  return parameterIn(files, "JobSubmitPlugins")?.split(",").includes("lua") === true && !(SCRIPT in files);
}

/** Appends a part to the script that slurmctld runs for each submission. A site's own plugins run first. */
export function withSubmitHooks(config: SlurmConfig, hooks: string): SlurmConfig {
  const script = `${config.files[SCRIPT] ?? EMPTY_HOOKS}\ndo${hooks}end\n`;
  return withFile(withListItems(config, "JobSubmitPlugins", ["lua"]), SCRIPT, script);
}
