import type { Readable } from "node:stream";
import type { Clock, Rng } from "@cluster-os/std";
import type { Output } from "../output/printer.ts";
import type { LabView, Host } from "./hosts.ts";

/** All of a command's dependencies, so that tests can replace them. */
export interface Context {
  readonly stdin: () => Readable & { readonly isTTY?: boolean };
  readonly stdout: Output;
  readonly stderr: Output;
  /** How the user invokes this program, for hints: "npx cluster-os" in a checkout. */
  readonly program: string;
  readonly version: string;
  /** The machines of the lab on this host. */
  readonly lab: LabView;
  /** The local host, for commands that run on a cluster node. */
  readonly localHost: Host;
  /** Reads at most `maxBytes` from the start of a file on this host. */
  readonly readFile: (path: string, maxBytes: number) => Promise<Uint8Array>;
  /** Asks the user a yes-or-no question. Without a terminal, the answer is no. */
  readonly confirm?: (question: string) => Promise<boolean>;
  readonly clock: Clock;
  readonly rng: Rng;
  /** The polling period for commands that wait. */
  readonly pollMs: number;
}
