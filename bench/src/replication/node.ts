import { join } from "node:path";
import { silentLogger } from "@cluster-os/std";
import { slurmReadingOrder } from "@cluster-os/replication";
import {
  openDirectoryStore,
  openReplica,
  openTlsTransport,
  type Credentials,
  type Replica,
} from "@cluster-os/replication/drivers";

/** A simulated node with one replica, on its own loopback address. */
export interface NodeOptions {
  readonly self: string;
  /** Contains the replicated directory, `state`, and the replica's store. */
  readonly directory: string;
  readonly addresses: Readonly<Record<string, { readonly host: string; readonly port: number }>>;
  readonly credentials: Credentials;
}

export async function openNode({ self, directory, addresses, credentials }: NodeOptions): Promise<Replica> {
  const own = addresses[self];
  if (!own) throw new Error(`${self} has no address`);
  const transport = await openTlsTransport({
    self,
    ...own,
    credentials: () => credentials,
    addressOf: (replica) => addresses[replica],
    replicaOf: ({ commonName }) => commonName,
    logger: silentLogger,
  });
  return openReplica({
    self,
    name: "slurmctld",
    directory: join(directory, "state"),
    order: slurmReadingOrder,
    store: await openDirectoryStore({ folder: join(directory, "store"), name: "slurmctld" }),
    transport,
    logger: silentLogger,
  });
}
