import { isDeepStrictEqual } from "node:util";
import type { Instant } from "@cluster-os/std";
import type { AutopilotView } from "./autopilot.ts";

/** Well below the gap after which autopilot forgets how long things have been as they are. */
const REST_MS = 9000;
const STAY_AWAKE_MS = 30_000;

/** A round of autopilot takes seven requests. A server that does not lead skips most rounds while nothing happens. */
export class FollowerPace {
  #gossip: unknown;
  #awakeUntil: Instant = -Infinity;

  /** `gossip` is whatever autopilot uses that this node knows without a request. */
  skips(
    isLeader: boolean,
    last: Pick<AutopilotView, "at" | "plan" | "isLeader"> | undefined,
    gossip: unknown,
    now: Instant,
  ): boolean {
    if (!isDeepStrictEqual(gossip, this.#gossip)) this.wake(now);
    this.#gossip = gossip;
    const isQuiet = last?.plan.isSettled === true && !last.isLeader && now - last.at < REST_MS;
    return !isLeader && isQuiet && now >= this.#awakeUntil;
  }

  /** Runs every round for a while. */
  wake(now: Instant): void {
    this.#awakeUntil = now + STAY_AWAKE_MS;
  }
}
