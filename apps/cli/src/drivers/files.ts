import { constants } from "node:fs";
import { open, type FileHandle } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import { CommandError } from "@cluster-os/std";
import { openWithoutLinks } from "@cluster-os/std/drivers";
import { resolveOwnedLinks } from "./links.ts";

const REASONS: Readonly<Record<string, readonly [reason: string, hint: string]>> = {
  ENOENT: ["there is no such file", "check the name; Windows may have added a hidden .txt to it"],
  EACCES: ["permission denied", "run the command with sudo"],
  EISDIR: ["it is a directory", "name the file in it"],
};

/** Reads at most `maxBytes` from the start of a file, a pipe or a device. "-" is standard input. */
export async function readFileStart(path: string, maxBytes: number): Promise<Uint8Array> {
  try {
    if (path === "-") return await readInput(maxBytes);
    const file = await openNamed(path);
    return await buffer(file.createReadStream({ end: maxBytes - 1 }));
  } catch (cause) {
    const { code = "", message } = cause as NodeJS.ErrnoException;
    const [reason = message, hint] = REASONS[code] ?? [];
    throw new CommandError(`cannot read ${path}: ${reason}`, { cause, ...(hint !== undefined && { hint }) });
  }
}

/** Importing node:process makes descriptor 0 non-blocking, so reading it as a file would fail while a pipe is empty. */
async function readInput(maxBytes: number): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of process.stdin as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    size += chunk.length;
    if (size >= maxBytes) break;
  }
  return Buffer.concat(chunks, Math.min(size, maxBytes));
}

/** Opens a file or directory that a command line names. Root follows a user's link only to what that user owns. */
export async function openNamed(path: string, flags: number = constants.O_RDONLY): Promise<FileHandle> {
  // The links to a process's descriptors cannot be resolved by name.
  const checksLinks =
    process.platform === "linux" &&
    process.getuid?.() === 0 &&
    !/^\/(dev\/stdin|(dev|proc\/\w+)\/fd\/\d+)$/.test(path);
  return checksLinks ? openWithoutLinks(await resolveOwnedLinks(path), flags) : open(path, flags);
}
