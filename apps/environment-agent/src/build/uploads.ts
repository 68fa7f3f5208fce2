import { mkdir, open, symlink } from "node:fs/promises";
import { join } from "node:path";
import { environmentUploadsPath, type EnvironmentBuild } from "@cluster-os/api";
import { runProgram } from "@cluster-os/host";
import { ignoreMissing } from "@cluster-os/std/drivers";
import { copyWithDigest } from "../drivers/files.ts";
import { BUILD_USER, INPUT, UPLOADS } from "./workspace.ts";

/** Gives the builder copies of the request's local packages. Returns the name of one that is missing or damaged. */
export async function copyUploads({ name, request }: EnvironmentBuild): Promise<string | undefined> {
  if (!request?.uploads) return undefined;
  await mkdir(UPLOADS, { mode: 0o750 });
  await runProgram("chown", [`root:${BUILD_USER}`, UPLOADS]);
  // INPUT is in memory.
  await symlink(UPLOADS, join(INPUT, "uploads"));
  for (const { sha256, fileName } of request.uploads) {
    await using source = await open(join(environmentUploadsPath(name), sha256)).catch(ignoreMissing);
    if (!source || (await copyWithDigest(source, join(UPLOADS, sha256))) !== `sha256:${sha256}`)
      return fileName;
  }
  return undefined;
}
