/** environment-agent: each command is a systemd unit that exits when its work is done. */
import { ENVIRONMENTS_STATE_DIRECTORY } from "@cluster-os/api";
import { checkStateDirectory, createLogger } from "@cluster-os/std/drivers";
import { runBuilds } from "./build/supervisor.ts";
import { systemdUnits } from "./drivers/units.ts";
import { sync } from "./local/sync.ts";
import { runStoreWork } from "./store/work.ts";

const logger = createLogger({ level: process.env["CLUSTER_OS_LOG_LEVEL"] ?? "info" });

await checkStateDirectory(ENVIRONMENTS_STATE_DIRECTORY);
switch (process.argv[2]) {
  case "sync":
    await sync(systemdUnits, logger);
    break;
  case "store":
    await runStoreWork(logger);
    break;
  case "build":
    await runBuilds(systemdUnits, logger);
    break;
  default:
    console.error("usage: environment-agent sync | store | build");
    process.exitCode = 2;
}
