/** Finds the /live directory of a stick, its image or the ISO. */
import { existsSync } from "node:fs";
import { mkdtemp, open, realpath, rmdir, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { CommandError } from "@cluster-os/std";
import { execa } from "execa";
import { readImage, type Image } from "./files.ts";

/** The labels of the volumes that have /live. */
export const MEDIUM_LABELS: readonly string[] = ["COS-BOOT", "COS-ISO"];
const HINT = "pass the stick's device, such as /dev/sdb, its uncompressed image, or the ISO";

/** Calls `use` with the image in `source`, which is not changed. */
export async function withMedium<T>(source: string, use: (image: Image) => Promise<T>): Promise<T> {
  const path = resolve(source);
  const reject = (why: string): CommandError =>
    new CommandError(`cannot import the installer from ${source}: ${why}`, { hint: HINT });
  const read = async (root: string): Promise<T> => {
    const image = await readImage(existsSync(join(root, "live")) ? join(root, "live") : root);
    if (typeof image === "string") throw reject(image);
    return use(image);
  };
  const found = await stat(path).catch(() => undefined);
  if (!found) throw reject("it does not exist");
  if (found.isDirectory()) return read(await realpath(path));
  const offset = found.isFile() || found.isBlockDevice() ? await findVolume(path) : undefined;
  if (offset === undefined) throw reject(`it has no volume labeled ${MEDIUM_LABELS.join(" or ")}`);
  const point = await mkdtemp(join(tmpdir(), "cluster-os-medium-"));
  const options = `ro,nodev,nosuid,noexec,loop,offset=${offset}`;
  const mount = await execa("mount", ["-o", options, path, point], { reject: false });
  await using root = mount.failed ? undefined : await open(point);
  // The open directory keeps the volume readable, and nothing stays mounted if this process is killed.
  if (root) await execa("umount", ["--lazy", point]);
  await rmdir(point);
  if (!root) throw reject(mount.stderr.split("\n")[0] ?? "");
  return await read(`/proc/self/fd/${root.fd}`);
}

/** The offset in bytes of the volume with /live. */
async function findVolume(path: string): Promise<number | undefined> {
  const output = async (...argv: [string, ...string[]]): Promise<string> =>
    (await execa(argv[0], argv.slice(1), { reject: false })).stdout ?? "";
  const starts =
    (await output("partx", "--raw", "--noheadings", "--output=START", "-", path)).match(/\d+/g) ?? [];
  for (const offset of [0, ...starts.map((sector) => Number(sector) * 512)]) {
    const label = await output(
      "blkid",
      "--probe",
      `--offset=${offset}`,
      "--match-tag=LABEL",
      "--output=value",
      path,
    );
    if (MEDIUM_LABELS.includes(label)) return offset;
  }
  return undefined;
}
