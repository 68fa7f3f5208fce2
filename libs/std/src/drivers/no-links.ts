/** File access for root in directories that someone less trusted can change at any moment. Linux only. */
import { constants } from "node:fs";
import { mkdir, open, type FileHandle } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";

const { O_DIRECTORY, O_NOFOLLOW, O_NONBLOCK, O_RDONLY } = constants;
/** Needs no permission to list a directory. Node.js has no constant for it. */
export const O_PATH = 0o10_000_000;

/** A path that keeps leading to an open file or directory, whatever happens to its name. Child processes can use it too. */
export function descriptorPath({ fd }: FileHandle): string {
  return `/proc/${process.pid}/fd/${fd}`;
}

/**
 * Fails with ELOOP or ENOTDIR if any part of `path` is a symbolic link. The path may start with a {@link descriptorPath}.
 * A new file is private.
 */
export async function openWithoutLinks(path: string, flags: number): Promise<FileHandle> {
  const [, start = "/", rest = ""] = /^(\/proc\/(?:self|\d+)\/fd\/\d+)?\/?(.*)$/s.exec(resolve(path)) ?? [];
  const names = rest.split("/");
  let current = await open(start, O_PATH | O_DIRECTORY);
  for (const [index, name] of names.entries()) {
    await using parent = current;
    const step = `${descriptorPath(parent)}/${name || "."}`;
    const access = index === names.length - 1 ? flags : O_PATH | O_DIRECTORY;
    current = await open(step, access | O_NOFOLLOW, 0o600).catch((error: Error) => {
      throw Object.assign(error, { path, message: error.message.replace(step, () => path) });
    });
  }
  return current;
}

export function openDirectoryWithoutLinks(path: string): Promise<FileHandle> {
  return openWithoutLinks(path, O_RDONLY | O_DIRECTORY);
}

/** Also rejects everything but a regular file, such as a pipe that would block forever. */
export async function openFileWithoutLinks(path: string, flags: number = O_RDONLY): Promise<FileHandle> {
  const file = await openWithoutLinks(path, flags | O_NONBLOCK);
  if ((await file.stat()).isFile()) return file;
  await file.close();
  throw new Error(`${path} is not a regular file`);
}

/** Creates the missing directories of `path`, and opens the last. */
export async function makeDirectoryWithoutLinks(path: string, mode: number): Promise<FileHandle> {
  return openDirectoryWithoutLinks(path).catch(async (error: NodeJS.ErrnoException) => {
    if (error.code !== "ENOENT") throw error;
    await using parent = await makeDirectoryWithoutLinks(dirname(path), mode);
    await mkdir(join(descriptorPath(parent), basename(path)), { mode }).catch(
      (cause: NodeJS.ErrnoException) => {
        if (cause.code !== "EEXIST") throw cause;
      },
    );
    return await openDirectoryWithoutLinks(path);
  });
}
