import { existsSync } from "node:fs";
import { join } from "node:path";
import { AGENTS_GROUP, agentUser, SLURM_STATE_PORT } from "@cluster-os/api";
import { distinct, Notifier, type Trigger } from "@cluster-os/reconcile";
import { PROMISE_FILE, slurmReadingOrder, type Nomination } from "@cluster-os/replication";
import {
  openDirectoryStore,
  openReplica,
  openTlsTransport,
  type CertificateSubject,
  type Credentials,
  type Replica,
  type TlsTransportOptions,
} from "@cluster-os/replication/drivers";
import { bootTimeMs } from "@cluster-os/fencer";
import { describeError, invariant, type Logger } from "@cluster-os/std";
import { systemClock } from "@cluster-os/std/drivers";
import type { SlurmState, StateObserved } from "../state.ts";
import { ownerOf, SLURM_PATHS, type Owner } from "./files.ts";

/** Identifies the replicated directory in each snapshot. */
const NAME = "slurmctld";

/**
 * Matches slurm-operator's default wait for the Lease. A longer time would delay a failover, and a shorter one would leave
 * node-agent less time to restart.
 */
const HOLD_MS = 7000;

/** Changes are detected through inotify and sent at once. These periods only repair a lost event or a damaged replica. */
const IDLE_PERIODS = { announceMs: 5000, rescanMs: 30_000 };

export interface StateContext {
  /** Undefined while there are none. */
  readonly credentials: () => Credentials | undefined;
  /** The mesh address of a node; undefined if it is not a member. */
  readonly meshAddressOf: (name: string) => string | undefined;
  readonly logger: Logger;
}

export interface SlurmStateOptions extends StateContext {
  /** slurmctld's state directory, and that of the replica. */
  readonly directory: string;
  readonly store: string;
  readonly port: number;
  /** How long a replica accepts no other leader, in milliseconds. It must be the same on all nodes. */
  readonly holdMs: number;
  /** The owner of the files in slurmctld's directory. */
  readonly owner: () => Promise<Owner>;
}

/** The local replica of slurmctld's state, at the package's paths. */
export function openSlurmState(context: StateContext): SlurmState {
  return new ReplicatedState({
    ...context,
    directory: SLURM_PATHS.state,
    store: SLURM_PATHS.replica,
    port: SLURM_STATE_PORT,
    holdMs: HOLD_MS,
    owner: () => ownerOf("slurm"),
  });
}

/** A replica that communicates with other node-agents over TLS. It is opened only when it is needed. */
export class ReplicatedState implements SlurmState {
  readonly #options: SlurmStateOptions;
  readonly #stopping = new AbortController();
  readonly #opened = new AsyncDisposableStack();
  #replica: Replica | undefined;
  #desiredReplicas: readonly string[] = [];
  #trouble: string | undefined;
  readonly #steps = new Notifier();
  readonly #changes = new Notifier();
  readonly changed: Trigger = this.#changes.trigger;

  constructor(options: SlurmStateOptions) {
    this.#options = options;
    const select = (): unknown => {
      const status = this.#replica?.status();
      return [this.#trouble, status && { ...status, heldUntil: status.heldUntil !== undefined }];
    };
    this.#opened.use(distinct(this.#steps.trigger, select)(this.#changes.notify));
  }

  observe(): StateObserved {
    const trouble = this.#trouble === undefined ? {} : { trouble: this.#trouble };
    if (this.#replica) {
      const status = { ...trouble, ...this.#replica.status() };
      return { kind: "open", status, desiredReplicas: this.#desiredReplicas };
    }
    const isKept = existsSync(join(this.#options.store, PROMISE_FILE));
    return { kind: "closed", hasData: isKept, ...trouble };
  }

  async open(self: { readonly name: string; readonly address: string }): Promise<void> {
    try {
      this.#replica = await this.#open(self);
      this.#trouble = undefined;
      const { promised, position, lost } = this.#replica.report();
      this.#options.logger.info("opened the local replica of the SLURM state", { promised, position, lost });
    } catch (error) {
      this.#trouble = describeError(error);
      throw error;
    } finally {
      this.#steps.notify();
    }
  }

  lead(nomination: Nomination): void {
    const replica = this.#replica;
    invariant(replica, "cannot lead replication: the local replica is not open");
    // Another node leads, or this process is stopping. Neither is a fault of this node.
    replica.lead(nomination, this.#stopping.signal).catch((error: unknown) => {
      this.#options.logger.info("stopped leading replication of the SLURM state", {
        error: describeError(error),
      });
    });
  }

  setReplicas(replicas: readonly string[]): void {
    this.#desiredReplicas = replicas;
    this.#replica?.wishReplicas(replicas);
  }

  async save(signal: AbortSignal): Promise<void> {
    await this.#replica?.flush(signal);
  }

  release(): void {
    this.#replica?.release();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort(new Error("node-agent is shutting down"));
    await this.#opened.disposeAsync();
  }

  async #open({ name: self, address: host }: { readonly name: string; readonly address: string }) {
    const { directory, store: storeDirectory, port, credentials, meshAddressOf, logger } = this.#options;
    const addressOf: TlsTransportOptions["addressOf"] = (name) => {
      const address = meshAddressOf(name);
      return address === undefined ? undefined : { host: address, port };
    };
    const owner = await this.#options.owner();
    // The store is verified before the transport accepts connections.
    const store = await openDirectoryStore({ folder: storeDirectory, name: NAME, logger });
    const transport = await openTlsTransport({ self, host, port, credentials, addressOf, replicaOf, logger });
    this.#opened.use(transport);
    const order = slurmReadingOrder;
    const config = { ...IDLE_PERIODS, holdMs: this.#options.holdMs };
    const clock = { ...systemClock, now: bootTimeMs };
    return this.#opened.use(
      openReplica({
        self,
        name: NAME,
        directory,
        order,
        store,
        transport,
        owner,
        clock,
        config,
        logger,
        onChange: this.#steps.notify,
      }),
    );
  }
}

/** The node that an agent's certificate belongs to. Other certificates of the same CA are rejected. */
export function replicaOf({ commonName, organizations }: CertificateSubject): string | undefined {
  const prefix = agentUser("");
  if (!organizations.includes(AGENTS_GROUP) || !commonName.startsWith(prefix)) return undefined;
  return commonName.slice(prefix.length);
}
