import { stat } from "node:fs/promises";
import { SnapshotPart, SnapshotPartResponse } from "@cluster-os/api";
import { decodeCbor, encodeCbor, type NodeId } from "@cluster-os/identity";
import { hashOfFile, CHUNK_BYTES, readChunk } from "../files/chunks.ts";
import type { PeerApiClient } from "../peer-api/client.ts";
import { parseBody, PeerApiError, type PeerHandler } from "../peer-api/protocol.ts";
import { requireName, type SnapshotAssembler } from "./assembler.ts";

export const SNAPSHOT_TOPIC = "snapshot-part";

export interface SnapshotReceiverOptions {
  readonly pieces: SnapshotAssembler;
  /** Only servers may send snapshots. */
  readonly isServer: (nodeId: NodeId) => boolean;
  /** Called when a snapshot has been received completely. */
  readonly onReceived: (name: string) => Promise<void>;
}

/**
 * Returns the handler that receives snapshot replicas from servers, in chunks. Each response has the number of bytes received, so
 * that an interrupted transfer can resume. A replica gets its final name once its hash matches. It stays encrypted, and only
 * servers can decrypt it.
 */
export function snapshotReceiver({ pieces, isServer, onReceived }: SnapshotReceiverOptions): PeerHandler {
  return async (from, body) => {
    if (!isServer(from)) throw new PeerApiError(403, "only a server can send snapshots");
    const part = parseBody(SNAPSHOT_TOPIC, SnapshotPart, body);
    requireName(part.name);
    const next = await pieces.add(part, () => onReceived(part.name));
    return encodeCbor({ next } satisfies SnapshotPartResponse);
  };
}

export interface SnapshotSend {
  readonly peers: Pick<PeerApiClient, "request">;
  readonly to: NodeId;
  readonly address: string;
  readonly name: string;
  readonly path: string;
  readonly signal: AbortSignal;
}

/** Sends a snapshot to another node. Resolves once the receiver has all of it and has verified its hash. */
export async function sendSnapshot({ peers, to, address, name, path, signal }: SnapshotSend): Promise<void> {
  const { size } = await stat(path);
  const sha256 = await hashOfFile(path);
  const send = async (offset: number, bytes: Uint8Array): Promise<number> => {
    const body = encodeCbor({ name, size, sha256, offset, bytes } satisfies SnapshotPart);
    const response = await peers.request({ to, address, topic: SNAPSHOT_TOPIC, body, signal });
    return SnapshotPartResponse.parse(decodeCbor(response)).next;
  };
  let offset = await send(0, new Uint8Array());
  while (offset < size) {
    const next = await send(offset, new Uint8Array(await readChunk(path, offset, CHUNK_BYTES)));
    if (next <= offset) throw new Error(`the copy of snapshot ${name} was corrupted in transfer`);
    offset = next;
  }
}
