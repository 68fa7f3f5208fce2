import type { Instant } from "@cluster-os/std";
import type { ReplicationConfig } from "./config.ts";
import type { Hold } from "./hold.ts";
import type { ReplicaId } from "./manifest.ts";
import type { Message } from "./message.ts";
import type { ReplicationEffect } from "./protocol.ts";
import type { ReplicationRules } from "./rules.ts";
import type { LocalStore } from "./local-store.ts";

/** State shared by the components of one replica. */
export interface Context {
  readonly self: ReplicaId;
  readonly name: string;
  readonly config: ReplicationConfig;
  readonly rules: ReplicationRules;
  readonly localStore: LocalStore;
  readonly hold: Hold;
  emit(...effects: readonly ReplicationEffect[]): void;
  /** Sets the error that the status reports. Undefined clears it. */
  complain(trouble: string | undefined): void;
}

export function send(context: Context, to: ReplicaId, message: Message): void {
  context.emit({ kind: "send", to, message });
}

/** Returns the earliest of the defined instants, or Infinity if there is none. */
export function earliest(...instants: readonly (Instant | undefined)[]): Instant {
  return Math.min(...instants.map((instant) => instant ?? Infinity));
}
