/**
 * Runs one replica as a child process, with TLS on a loopback address. It receives `lead` and `burst` commands from its parent,
 * and reports `listening`, `leading` and `kept`.
 */
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { silentLogger } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { slurmReadingOrder } from "../../src/index.ts";
import {
  openDirectoryStore,
  openReplica,
  openTlsTransport,
  type Credentials,
} from "../../src/drivers/index.ts";
import { submit } from "./slurm-writer.ts";

export interface ReplicaProcessOptions {
  readonly self: string;
  readonly directory: string;
  readonly addresses: Readonly<Record<string, { readonly host: string; readonly port: number }>>;
  readonly credentials: Credentials;
}

export type Command =
  | { readonly kind: "lead"; readonly epoch: number; readonly mayFound: boolean }
  | { readonly kind: "burst"; readonly from: number };

export type Report =
  | { readonly kind: "listening" }
  | { readonly kind: "leading" }
  /** A majority has stored every job up to this one. */
  | { readonly kind: "kept"; readonly job: number };

const {
  self,
  directory: root,
  addresses,
  credentials,
} = JSON.parse(process.argv[2] ?? "") as ReplicaProcessOptions;
const directory = join(root, "state");
const sendReport = (report: Report): void => void process.send?.(report);
const own = addresses[self] ?? { host: "", port: 0 };

await mkdir(directory, { recursive: true });
const transport = await openTlsTransport({
  self,
  ...own,
  credentials: () => credentials,
  addressOf: (replica) => addresses[replica],
  replicaOf: ({ commonName }) => commonName.replace(/^agent:/, ""),
  logger: silentLogger,
});
const store = await openDirectoryStore({ folder: join(root, "store"), name: "slurmctld" });
const replica = openReplica({
  self,
  name: "slurmctld",
  directory,
  order: slurmReadingOrder,
  store,
  transport,
  logger: silentLogger,
});
const never = new AbortController().signal;
process.on("disconnect", () => process.exit(0));
process.on("message", (command: Command) => {
  if (command.kind === "burst") return void burst(command.from);
  const { epoch, mayFound } = command;
  void replica
    .lead({ epoch, mayFound, replicas: Object.keys(addresses) }, never)
    .then(() => sendReport({ kind: "leading" }));
});
sendReport({ kind: "listening" });

/** Submits jobs forever, and reports the last replicated job after each flush. */
async function burst(from: number): Promise<void> {
  let job = from;
  void (async () => {
    for (;;) {
      const upTo = job - 1;
      await replica.flush(never);
      if (upTo >= from) sendReport({ kind: "kept", job: upTo });
    }
  })();
  for (; ; job += 1) {
    submit(directory, job, 1);
    await delay(5);
  }
}
