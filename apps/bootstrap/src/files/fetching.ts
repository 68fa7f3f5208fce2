import { appendFile, rename, rm } from "node:fs/promises";
import type { FilePiece } from "@cluster-os/api";
import type { NodeId } from "@cluster-os/identity";
import { describeError } from "@cluster-os/std";
import { CHUNK_BYTES, prepareTempFile, sizeOf } from "./chunks.ts";

/** Another node that has a file. */
export interface Holder {
  readonly nodeId: NodeId;
  readonly name: string;
  /** Its mesh address. */
  readonly address: string;
}

export interface FileFetch {
  /** Names the file in errors: "snapshot 20261121T123000Z". */
  readonly what: string;
  /** The destination path (mode 0600). */
  readonly path: string;
  /** The nodes to try, in order. */
  readonly holders: readonly Holder[];
  /** Requests the chunk that starts at `offset` from a node. */
  readonly request: (holder: Holder, offset: number) => Promise<FilePiece>;
  /** Rejects unless the file at `path` is complete and correct. */
  readonly verify: (path: string) => Promise<void>;
}

/**
 * Fetches a file from the first node that has it intact. The file gets its final name once it is verified. An interrupted
 * download stays in a temporary file, from which the next node or attempt resumes. Rejects with each node's error if all of them
 * fail.
 */
export async function fetchFile(fetch: FileFetch): Promise<void> {
  const { what, path, holders } = fetch;
  // A different name from that of pushed files, because another node may be sending the same file at the same time.
  const tempPath = `${path}.fetched`;
  const failures: string[] = [];
  await prepareTempFile(tempPath);
  for (const holder of holders) {
    try {
      await fetchFrom(tempPath, holder, fetch);
      await rename(tempPath, path);
      return;
    } catch (error) {
      failures.push(`${holder.name}: ${describeError(error)}`);
    }
  }
  const why = failures.length === 0 ? "no reachable node has it" : failures.join("; ");
  throw new Error(`${what} could not be fetched (${why})`);
}

async function fetchFrom(tempPath: string, holder: Holder, fetch: FileFetch): Promise<void> {
  const isResumed = (await sizeOf(tempPath)) > 0;
  let fault = await fetchRest(tempPath, holder, fetch);
  // The corruption may be in the resumed part, so fetch the whole file again from this node alone.
  if (fault && isResumed) fault = await fetchRest(tempPath, holder, fetch);
  if (fault) throw fault.error;
}

/** Resumes the download and verifies the file. If that fails, deletes the file and returns the error. */
async function fetchRest(
  tempPath: string,
  holder: Holder,
  fetch: FileFetch,
): Promise<{ readonly error: unknown } | undefined> {
  await appendChunks(tempPath, holder, fetch);
  try {
    await fetch.verify(tempPath);
    return undefined;
  } catch (error) {
    await rm(tempPath, { force: true });
    return { error };
  }
}

async function appendChunks(tempPath: string, holder: Holder, { request }: FileFetch): Promise<void> {
  for (let offset = await sizeOf(tempPath); ;) {
    const { size, bytes } = await request(holder, offset);
    // Reject short chunks, with which a peer could prolong the transfer indefinitely.
    if (bytes.length < Math.min(CHUNK_BYTES, size - offset))
      throw new Error(`the node sent ${bytes.length} bytes at offset ${offset} of ${size}`);
    offset += bytes.length;
    await appendFile(tempPath, bytes, { mode: 0o600, flush: offset >= size });
    // Verification detects excess bytes.
    if (offset >= size) return;
  }
}
