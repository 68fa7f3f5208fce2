import { stat } from "node:fs/promises";
import { FilePiece, SnapshotList, SnapshotRead } from "@cluster-os/api";
import { decodeCbor, encodeCbor, type NodeId } from "@cluster-os/identity";
import { fetchFile, type FileFetch, type Holder } from "../files/fetching.ts";
import { CHUNK_BYTES, readChunk } from "../files/chunks.ts";
import type { PeerApiClient } from "../peer-api/client.ts";
import { parseBody, PeerApiError, type PeerHandler } from "../peer-api/protocol.ts";
import { requireName } from "./assembler.ts";
import { timeOfName } from "./plan.ts";
import type { SnapshotStore } from "./store.ts";

const LIST_TOPIC = "snapshot-list";
const READ_TOPIC = "snapshot-read";
/** The maximum number of names in a response. It is more than the retention policy keeps. */
const MAX_LISTED = 64;

export interface SnapshotSourceOptions {
  readonly store: Pick<SnapshotStore, "list" | "path">;
  /** Only servers restore snapshots. */
  readonly isServer: (nodeId: NodeId) => boolean;
}

/** Returns the handlers that let servers list this node's snapshots and read them in chunks, still encrypted. */
export function snapshotSource({
  store,
  isServer,
}: SnapshotSourceOptions): Readonly<Record<string, PeerHandler>> {
  const forServers = (handler: PeerHandler): PeerHandler => {
    return (from, body, signal) => {
      if (!isServer(from))
        throw new PeerApiError(403, "only a server can fetch snapshots; run the command on a server");
      return handler(from, body, signal);
    };
  };
  return {
    [LIST_TOPIC]: forServers(async () => {
      const names = (await store.list()).slice(0, MAX_LISTED).map(({ name }) => name);
      return encodeCbor({ names } satisfies SnapshotList);
    }),
    [READ_TOPIC]: forServers(async (_from, body) => {
      const { name, offset } = parseBody(READ_TOPIC, SnapshotRead, body);
      requireName(name);
      const path = store.path(name);
      const { size } = await stat(path).catch(() => {
        throw new PeerApiError(
          404,
          `this node has no snapshot ${name}; ${LIST_TOPIC} lists the available ones`,
        );
      });
      const bytes = new Uint8Array(await readChunk(path, offset, CHUNK_BYTES));
      return encodeCbor({ size, bytes } satisfies FilePiece);
    }),
  };
}

type Peers = Pick<PeerApiClient, "request">;

/** Lists the snapshots that another node stores. Invalid names are dropped. */
export async function listSnapshots(
  peers: Peers,
  { nodeId: to, address }: Holder,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const response = await peers.request({ to, address, topic: LIST_TOPIC, body: encodeCbor({}), signal });
  return SnapshotList.parse(decodeCbor(response)).names.filter((name) => timeOfName(name) !== undefined);
}

export interface SnapshotFetch extends Pick<FileFetch, "path" | "holders" | "verify"> {
  readonly peers: Peers;
  readonly name: string;
  /** Returns the abort signal for one chunk. */
  readonly signal: () => AbortSignal;
}

/** Fetches a snapshot as {@link fetchFile} does. */
export function fetchSnapshot({ peers, name, signal, ...file }: SnapshotFetch): Promise<void> {
  return fetchFile({
    ...file,
    what: `snapshot ${name}`,
    request: async ({ nodeId: to, address }, offset) => {
      const body = encodeCbor({ name, offset } satisfies SnapshotRead);
      const response = await peers.request({ to, address, topic: READ_TOPIC, body, signal: signal() });
      return FilePiece.parse(decodeCbor(response));
    },
  });
}
