import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { canSetClock } from "./can-set-clock.ts";

/**
 * Records the current time as the modification time of /usr/lib/clock-epoch. At boot, systemd advances a clock that is
 * earlier. `chronyd -s` is no substitute: it also loads the hardware clock at every restart of chrony.
 */
export async function saveClock(root: string = "/"): Promise<void> {
  if (await canSetClock(root)) await writeFile(join(root, "usr/lib/clock-epoch"), "", { mode: 0o644 });
}
