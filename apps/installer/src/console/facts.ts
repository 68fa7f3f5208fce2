/** What the status screen knows about its node. It holds no secret, so the screen cannot show one. */
import type { ConfigProblem, NodeStatus } from "@cluster-os/api";

/** A physical network card. */
export interface Card {
  readonly name: string;
  readonly mac: string;
  readonly isWifi: boolean;
  /** Whether a cable is plugged in, or the WiFi network is joined. */
  readonly hasLink: boolean;
  readonly addresses: readonly string[];
}

/** Why no WiFi card has joined the configured network. */
export type WifiFailure = "switched-off" | "not-found" | "wrong-key" | "refused" | "connecting";

export type Bootstrap =
  | { readonly state: "running"; readonly status: NodeStatus }
  | { readonly state: "left" | "silent" }
  /** `error` is the message with which it last exited. */
  | { readonly state: "stopped"; readonly error?: string };

export interface Facts {
  readonly hostName: string;
  readonly bootstrap: Bootstrap;
  readonly cards: readonly Card[];
  readonly wifi?: { readonly ssid: string; readonly failure?: WifiFailure };
  readonly hasJoinKey: boolean;
  readonly configProblems: readonly ConfigProblem[];
  /** Whether tty2 offers a root shell without a password. */
  readonly isRescueShellOpen: boolean;
  readonly patience: number;
}
