import type { NodeProtocol, NodeProtocolInput } from "@cluster-os/formation";
import type { NodeId } from "@cluster-os/identity";
import type { Trigger } from "@cluster-os/reconcile";
import { RESYNC_MS, type LoopSpec } from "@cluster-os/reconcile/drivers";
import type { Timeouts } from "@cluster-os/std";
import type { DaemonOptions } from "./daemon-options.ts";
import type { LocalApiHandlers } from "./local-api/server.ts";
import type { PeerApiClient } from "./peer-api/client.ts";
import type { PeerHandler } from "./peer-api/protocol.ts";
import type { OuterEffect } from "./protocol/driver.ts";
import type { SelfDescription } from "./protocol/self-description.ts";
import type { View } from "./view.ts";

/** One area of bootstrap's work. Creating a module starts nothing: the daemon runs its loops and serves its handlers. */
export interface Module {
  readonly loops?: readonly LoopSpec[];
  /** Handlers for requests from other members, by topic. */
  readonly peerHandlers?: Readonly<Record<string, PeerHandler>>;
  /** Handlers for the local API, by endpoint. */
  readonly routes?: Partial<LocalApiHandlers>;
  /** Receives the protocol's events. It must not block or throw. */
  onEffect?(effect: OuterEffect): void;
  /** Called once, when the loops run and the local API listens. */
  onStarted?(): void;
  /** Releases the module's resources, after the loops have stopped. */
  close?(): Promise<void>;
}

/** The protocol and its state, as modules use them. */
export interface ProtocolAccess {
  readonly protocol: NodeProtocol;
  /** Passes an input to the protocol, and resolves when its effects are executed. */
  readonly feed: (input: NodeProtocolInput) => Promise<void>;
  readonly view: View;
  /** Fires after anything in `view` may have changed. It is busy in a large cluster, so narrow it with `distinct`. */
  readonly viewChanged: Trigger;
  /** What this node publishes about itself. */
  readonly description: SelfDescription;
  /** The interfaces on which the protocol discovers other nodes. */
  readonly interfaces: () => readonly string[];
  /** Why the protocol's state cannot be saved; undefined while it can. */
  readonly stateProblem: () => string | undefined;
}

/** What every module can use. It gets other modules as separate arguments. */
export interface ModuleContext extends DaemonOptions, ProtocolAccess {
  readonly self: NodeId;
  readonly peers: PeerApiClient;
  /** Stops all loops permanently, and resolves when their passes have finished. Never await it inside a loop. */
  readonly stopLoops: () => Promise<void>;
}

/** Merges the modules' handlers. Throws if two of them have the same name. */
export function mergeHandlers<T extends object>(tables: readonly (T | undefined)[]): T {
  const entries = tables.flatMap((table) => Object.entries(table ?? {}));
  const names = entries.map(([name]) => name);
  const duplicate = names.find((name, index) => names.indexOf(name) !== index);
  if (duplicate !== undefined) throw new Error(`two modules handle ${duplicate}`);
  return Object.fromEntries(entries) as T;
}

/** Scales a period, but not beyond the period at which every loop resynchronizes. */
export function scaledPeriod(ms: number, timeouts: Timeouts): number {
  return Math.min(timeouts.ms(ms), RESYNC_MS);
}
