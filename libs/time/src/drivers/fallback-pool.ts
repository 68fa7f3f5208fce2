import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { readFileIfExists } from "@cluster-os/std/drivers";
import { canSetClock } from "./can-set-clock.ts";

/** Names the pool. The package writes it at a first installation, so an upgrade does not change a cluster's time. */
const POOL = "etc/chrony/cluster-os.pool";
/** Where a site, and DHCP clients other than systemd-networkd, put sources for chrony. */
const SOURCE_DIRECTORIES = ["etc/chrony/sources.d", "run/chrony-dhcp"];

/**
 * The public pool for a node without any other source; undefined if it is off or of no use. It is left out until there
 * is a default route, because chrony retries a name that failed to resolve only at growing intervals.
 */
export async function readFallbackPool(root: string = "/"): Promise<string | undefined> {
  const read = async (path: string): Promise<string> =>
    (await readFileIfExists(join(root, path)))?.toString("utf8") ?? "";
  const pool = /^[A-Za-z0-9][A-Za-z0-9.-]*$/m.exec(await read(POOL))?.[0];
  if (pool === undefined || !(await canSetClock(root))) return undefined;
  if (!/^\S+\s+00000000\s/m.test(await read("proc/net/route"))) return undefined;
  for (const directory of SOURCE_DIRECTORIES) {
    for (const name of await readdir(join(root, directory)).catch(() => [])) {
      const isForeign = name.endsWith(".sources") && name !== "cluster-os.sources";
      if (isForeign && /^\s*(server|pool|peer)\s/m.test(await read(join(directory, name)))) return undefined;
    }
  }
  return pool;
}
