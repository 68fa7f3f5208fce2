/** Shares imported container images between nodes, so that each node neither imports nor stores its own. */
import { stat } from "node:fs/promises";
import { dirname } from "node:path";
import { execa } from "execa";
import { LabError } from "../lab-error.ts";
import { removeDirectory } from "./store.ts";

/**
 * containerd never changes a blob or an unpacked layer, so these are hard links. Its databases, directly in each plugin's directory,
 * are copied. So is everything else if the file systems differ.
 */
const CLONE_SCRIPT = `set -eu
if cp --archive --link "$1" "$2.draft" 2>/dev/null; then
  cd "$1"
  find . -maxdepth 2 -type f -exec cp --archive --remove-destination {} "$2.draft/{}" ';'
else
  rm -rf "$2.draft"
  cp --archive "$1" "$2.draft"
fi
mv --no-target-directory "$2.draft" "$2"
`;

/** Creates the data directory `target` with the images in containerd's data directory `source`. Both paths are absolute. */
export async function cloneImages(source: string, target: string): Promise<void> {
  await removeDirectory(`${target}.draft`);
  const { failed, stderr } = await execa("sh", ["-c", CLONE_SCRIPT, "clone", source, target], {
    reject: false,
  });
  if (failed) {
    throw new LabError(`could not copy the container images to ${target}: ${stderr.trim()}`, {
      hint: "check the free disk space",
    });
  }
}

/** Reports whether files in `source` can be hard-linked to `target`, which need not exist yet. */
export async function isSameFileSystem(source: string, target: string): Promise<boolean> {
  const found = await stat(target).catch(() => undefined);
  if (found === undefined) return isSameFileSystem(source, dirname(target));
  return found.dev === (await stat(source)).dev;
}
