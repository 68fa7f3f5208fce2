import { readFile } from "node:fs/promises";
import { join } from "node:path";

const DATABASE = "usr/share/misc/pci.ids";
const NAME_LENGTH = 128;

/** The database is large, and capabilities are read every minute. */
const known = new Map<string, string | undefined>();

/** A device's product name, such as "GeForce RTX 3090". The IDs are as in sysfs, such as 0x10de. */
export async function readModel(root: string, vendor: string, device: string): Promise<string | undefined> {
  const key = [root, vendor, device].join();
  if (!known.has(key)) {
    const database = await readFile(join(root, DATABASE), "latin1").catch(() => undefined);
    if (database !== undefined) known.set(key, findModel(database, vendor.slice(2), device.slice(2)));
  }
  return known.get(key);
}

/** A vendor's line is followed by its indented devices, each named "chip [product]" or just "chip". */
function findModel(database: string, vendor: string, device: string): string | undefined {
  const section = database.split(/\n(?=[0-9a-f]{4} )/).find((text) => text.startsWith(`${vendor} `));
  const prefix = `\t${device}  `;
  const name = section
    ?.split("\n")
    .find((line) => line.startsWith(prefix))
    ?.slice(prefix.length);
  return name && (/\[(.+)\]/.exec(name)?.[1] ?? name).slice(0, NAME_LENGTH);
}
