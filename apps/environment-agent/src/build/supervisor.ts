/** The command `build`: runs the attempts that are assigned to this node, each of them once. */
import { BUILD_REPORT_PATH, failedBuild } from "@cluster-os/environments/node";
import type { Logger } from "@cluster-os/std";
import { writeJson } from "../drivers/files.ts";
import type { Units } from "../drivers/units.ts";
import { readOpenBuild } from "../state.ts";
import { Attempt } from "./attempt.ts";
import { clearWorkspace } from "./workspace.ts";

const INTERRUPTED = failedBuild({
  stage: "Starting",
  reason: "Interrupted",
  message: "the build was interrupted; see journalctl --unit=cluster-os-environment-build on that node",
  retryable: true,
});

export async function runBuilds(units: Units, logger: Logger): Promise<void> {
  for (let open = await readOpenBuild(); open; open = await readOpenBuild()) {
    const { id, name } = open.build;
    logger.info("starting a build", { id, name });
    await units.stopBuilder();
    const ended = open.hasStarted ? INTERRUPTED : await new Attempt(open.build, units).run();
    await writeJson(BUILD_REPORT_PATH, { id, ...ended });
    logger.info("the build ended", { id, name, state: ended.state, error: ended.message });
    await clearWorkspace({
      keepDownloads: ended.reason === "DownloadFailed" || ended.reason === "ChannelUnreachable",
    });
  }
}
