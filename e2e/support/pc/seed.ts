import { randomBytes } from "node:crypto";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { CONFIG_FILE_PATH, type ClusterConfigFile } from "@cluster-os/config";
import { renderMetaData, renderUserData } from "@cluster-os/lab";
import type { Site } from "@cluster-os/lab-pc";

/** Creates a NoCloud seed with the site's SSH key and a config file, by default that of a new one-node cluster. */
export async function createSeed(
  site: Site,
  config: ClusterConfigFile = { joinKey: randomBytes(32).toString("base64"), expect: 1, patience: 10 },
): Promise<string> {
  const seed = join(site.directory, "seed.img");
  const content = Object.entries(config)
    .map(([name, value]) => `${name}: ${JSON.stringify(value)}\n`)
    .join("");
  const files = {
    "user-data": renderUserData(await site.publicKey(), [{ path: CONFIG_FILE_PATH, content, mode: 0o600 }]),
    "meta-data": renderMetaData("node"),
  };
  await rm(seed, { force: true });
  await site.tool(["mkfs.vfat", "-C", "-n", "CIDATA", seed, "1024"]);
  for (const [name, text] of Object.entries(files))
    await site.tool(["mcopy", "-i", seed, "-", `::${name}`], text);
  return seed;
}
