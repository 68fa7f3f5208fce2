import { constants } from "node:fs";
import { join } from "node:path";
import { makeDirectoryWithoutLinks, openFileWithoutLinks } from "@cluster-os/std/drivers";
import { execa } from "execa";

/** Takes the lock of a directory, which it creates. Undefined if another process has it for longer than `waitSeconds`. */
export async function lock(directory: string, waitSeconds: number): Promise<AsyncDisposable | undefined> {
  await (await makeDirectoryWithoutLinks(directory, 0o700)).close();
  const file = await openFileWithoutLinks(join(directory, "lock"), constants.O_WRONLY | constants.O_CREAT);
  // The lock belongs to the open file, and so outlives flock.
  const { failed } = await execa("flock", [`--timeout=${waitSeconds}`, "0"], {
    stdin: file.fd as 0,
    reject: false,
  });
  return failed ? void (await file.close()) : file;
}
