import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import {
  FRONT_DOOR_RUNNING_PATH,
  FRONT_DOOR_UNIT,
  INGRESS_UNIT,
  JUPYTER_PACKAGE_PATH,
  JUPYTER_RUN_DIRECTORY,
  parseRunningFrontDoor,
} from "@cluster-os/api";
import { systemUnits } from "@cluster-os/host";
import { readFileIfExists } from "@cluster-os/std/drivers";

/** The ports of the front door while it runs on this node. They come from a local file, not from the API. */
export async function readFrontDoorPorts(path = FRONT_DOOR_RUNNING_PATH): Promise<readonly string[]> {
  return parseRunningFrontDoor((await readFileIfExists(path))?.toString("utf8"))?.ports ?? [];
}

/** For a node that stops being part of its cluster. Call it after node-agent has stopped. */
export async function closeFrontDoor(signal: AbortSignal): Promise<void> {
  const hasHub = existsSync(JUPYTER_PACKAGE_PATH);
  if (!hasHub && !existsSync(JUPYTER_RUN_DIRECTORY)) return;
  await systemUnits.command("stop", hasHub ? FRONT_DOOR_UNIT : INGRESS_UNIT, { signal });
  await rm(JUPYTER_RUN_DIRECTORY, { recursive: true, force: true });
}
