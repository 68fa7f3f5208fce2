import type { LeaveResponse, LeaveRequest, Retiring } from "@cluster-os/api";
import type { Clock } from "@cluster-os/std";
import { readFileIfExists } from "@cluster-os/std/drivers";
import { PeerApiError } from "../peer-api/protocol.ts";
import { startedMarkerPath, depart, type DepartureOptions } from "./depart.ts";
import { handOver, type HandOverOptions } from "./hand-over.ts";

export interface DeparturesOptions extends Omit<DepartureOptions, "handOver" | "clusterId"> {
  readonly clusterId: () => string | undefined;
  readonly observe: HandOverOptions["observe"];
  readonly retire: (how: Retiring | undefined) => void;
  readonly clock: Clock;
}

/** Allows for a promotion, a demotion and the candidate's stabilization period. */
const HAND_OVER_TIMEOUT_MS = 600_000;

/** Runs this node's departure from the cluster, at most one at a time. */
export class Departure {
  readonly #options: DeparturesOptions;
  #isInProgress = false;
  #waitsFor: string | undefined;

  constructor(options: DeparturesOptions) {
    this.#options = options;
  }

  /** What a departure in progress waits for. */
  get waitsFor(): string | undefined {
    return this.#waitsFor;
  }

  async leave({ anyway = false }: LeaveRequest, signal: AbortSignal): Promise<LeaveResponse> {
    if (this.#isInProgress) throw new PeerApiError(409, "this node is already leaving");
    const { clusterId, observe, retire, clock, timeouts, logger } = this.#options;
    this.#isInProgress = true;
    const onWait = (reason: string): void => {
      if (reason !== this.#waitsFor) logger.info("waiting to leave the cluster", { for: reason });
      this.#waitsFor = reason;
    };
    const options: HandOverOptions = {
      observe,
      retire,
      onWait,
      clock,
      timeoutMs: timeouts.ms(HAND_OVER_TIMEOUT_MS),
      everyMs: 500,
    };
    try {
      return await depart(
        {
          ...this.#options,
          clusterId: clusterId(),
          handOver: (cancelled) => handOver(options, { anyway }, cancelled),
        },
        signal,
      );
    } finally {
      this.#isInProgress = false;
      this.#waitsFor = undefined;
    }
  }

  /** Resumes, at startup, a departure that was interrupted after the handover. */
  async resume(signal: AbortSignal): Promise<void> {
    const { departurePath, logger } = this.#options;
    if ((await readFileIfExists(startedMarkerPath(departurePath))) === undefined) return;
    logger.warn("resuming an interrupted departure from the cluster");
    await this.leave({ anyway: true }, signal);
  }
}
