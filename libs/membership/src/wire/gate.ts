import type { NodeId } from "@cluster-os/identity";
import type { MembershipCounters } from "../counters.ts";
import { decodeMessage, type Message } from "./message.ts";
import { ReplayWindow } from "./replay.ts";
import { SOUND_RULES, type MembershipRules } from "../rules.ts";
import type { Sealing, Unopened } from "./sealing.ts";

/** An authenticated message. */
export interface Authenticated {
  readonly sender: NodeId;
  readonly message: Message;
  readonly bootCounter: number;
  readonly sequence: number;
}

export type Rejected =
  | Unopened
  | { readonly why: "replayed" }
  /** `sender` is the node that was impersonated. */
  | { readonly why: "forged"; readonly sender: NodeId };

/**
 * Accepts messages that belong to this cluster, are not replays, and are authenticated by their sender. The
 * cheapest checks run first, and nothing is parsed before the sender is verified. Rejections are counted,
 * never thrown.
 */
export class Gate {
  readonly #sealing: Sealing;
  readonly #counters: MembershipCounters;
  readonly #mayProcess: MembershipRules["mayAct"];
  readonly #windows = new Map<NodeId, ReplayWindow>();

  constructor(
    sealing: Sealing,
    counters: MembershipCounters,
    { mayAct }: Pick<MembershipRules, "mayAct"> = SOUND_RULES,
  ) {
    this.#mayProcess = mayAct;
    this.#sealing = sealing;
    this.#counters = counters;
  }

  /** Checks the first bytes. If they cannot belong to a message of this cluster, counts that and returns true. */
  screen(bytes: Uint8Array): boolean {
    const rejected = this.#sealing.screen(bytes);
    if (rejected) this.#reject(rejected);
    return rejected !== undefined;
  }

  open(bytes: Uint8Array): Authenticated | Rejected {
    const opened = this.#sealing.open(bytes);
    if ("why" in opened) return this.#reject(opened);
    const { sender, bootCounter, sequence, plain } = opened;
    const isFresh = this.#windows.get(sender)?.isFresh(bootCounter, sequence) ?? true;
    if (!this.#mayProcess(isFresh)) return this.#reject({ why: "replayed" });
    if (!opened.isGenuine()) return this.#reject({ why: "forged", sender });
    const message = decodeMessage(plain);
    return message ? { sender, message, bootCounter, sequence } : this.#reject({ why: "malformed" });
  }

  /** Adds a message to its sender's replay window. Only members get a window, which bounds the memory. */
  accept({ sender, bootCounter, sequence }: Authenticated): void {
    const window = this.#windows.get(sender) ?? new ReplayWindow();
    window.add(bootCounter, sequence);
    this.#windows.set(sender, window);
    this.#counters.accepted += 1;
  }

  forget(nodeId: NodeId): void {
    this.#windows.delete(nodeId);
  }

  #reject(rejected: Rejected): Rejected {
    this.#counters[rejected.why] += 1;
    return rejected;
  }
}
