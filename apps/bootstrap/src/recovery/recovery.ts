import type { RecoverResponse, RecoverRequest } from "@cluster-os/api";
import type { RestoreSource } from "@cluster-os/kubernetes";
import { describeError, type Logger } from "@cluster-os/std";
import { PeerApiError } from "../peer-api/protocol.ts";
import { nameSources, planRecovery, type RecoveryObserved, type RecoverySource } from "./plan.ts";

export interface RecoveryOptions {
  readonly observe: (wanted: string | undefined) => Promise<RecoveryObserved>;
  /** Resolves a source for the restore. A snapshot is fetched if needed, and decrypted. */
  readonly sourceOf: (source: RecoverySource) => Promise<RestoreSource>;
  /** Restores etcd on this node, and resolves when that is complete. The restore resumes if this process restarts. */
  readonly restore: (source: RestoreSource, name: string) => Promise<void>;
  readonly logger: Logger;
}

/** Restores the control plane after it has lost quorum, at an administrator's request. */
export class Recovery {
  readonly #options: RecoveryOptions;
  #isInProgress = false;

  constructor(options: RecoveryOptions) {
    this.#options = options;
  }

  /** Without `confirmed`, this is a dry run that returns the plan. */
  async recover({ confirmed = false, source }: RecoverRequest): Promise<RecoverResponse> {
    const { observe, sourceOf, restore, logger } = this.#options;
    const observed = await observe(source);
    const plan = planRecovery(observed);
    const { state, lost } = plan;
    if (plan.kind === "reject") return { state, lost: [...lost], refusal: plan.reason, isDone: false };
    const { name: chosenName, takenAt: takenAtMs, holders } = plan.source;
    const chosen = { source: chosenName, takenAtMs, ...(holders && { holders: [...holders] }) };
    if (!confirmed) return { state, lost: [...lost], ...chosen, isDone: false };
    if (this.#isInProgress) throw new PeerApiError(409, "a recovery is already in progress");
    this.#isInProgress = true;
    try {
      const ready = await sourceOf(plan.source);
      // Fetching a snapshot from another node takes time, in which a failed server may have returned.
      const now = planRecovery(await observe(source));
      if (now.kind === "reject")
        return { state: now.state, lost: [...now.lost], refusal: now.reason, isDone: false };
      logger.warn("recovering the control plane", { lost, source: plan.source.name });
      await restore(ready, plan.source.name).catch((cause: unknown) => {
        const others = observed.sources.filter(({ name }) => name !== chosenName);
        throw new Error(
          `${describeError(cause)}; bootstrap retries until it succeeds or you choose another source with \`recover --from ` +
            `SNAPSHOT --yes\`: there ${nameSources(others)}`,
          { cause },
        );
      });
      return { state, lost: [...lost], ...chosen, isDone: true };
    } finally {
      this.#isInProgress = false;
    }
  }
}
