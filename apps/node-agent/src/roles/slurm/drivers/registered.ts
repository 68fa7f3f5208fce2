import type { SlurmConfig } from "@cluster-os/api";
import {
  planRegistered,
  type RegisteredAction,
  type RegisteredNode,
  type DesiredDrain,
} from "@cluster-os/slurm";
import type { Logger, Timeouts } from "@cluster-os/std";
import { systemClock } from "@cluster-os/std/drivers";
import { RegistrationPace } from "../registered.ts";
import { observeConfiguration, RECONFIGURE_MS } from "./configuration.ts";
import { scontrol } from "./programs.ts";

/** Updates the nodes that are registered in slurmctld to match the desired state. */
export class RegisteredNodes {
  readonly #logger: Logger;
  readonly #timeouts: Timeouts;
  readonly #pace = new RegistrationPace();
  /** slurmctld assigns nodes to partitions only when it loads its configuration. */
  #isReloadDue = false;

  constructor(logger: Logger, timeouts: Timeouts) {
    this.#logger = logger;
    this.#timeouts = timeouts;
  }

  /** Returns the nodes that must drain first, and whether a registration changed. The next call retries failures. */
  async reconcile(
    { hash, nodes: desired }: SlurmConfig,
    nodes: readonly RegisteredNode[],
    signal: AbortSignal,
  ): Promise<{
    readonly drains: readonly DesiredDrain[];
    readonly isChanged: boolean;
    readonly isSettled: boolean;
  }> {
    const now = systemClock.now();
    const { drains, actions } = this.#pace.plan(desired, nodes, now);
    // A node that registered before slurmctld has the matching gres.conf would be rejected again.
    if (actions.length > 0 && (await isPending(hash))) return { drains, isChanged: false, isSettled: false };
    for (const action of actions) {
      if (!(await this.#runScontrol(argumentsOf(action), signal))) continue;
      this.#logger.info("updating a node's registration in SLURM", { ...action });
      this.#pace.done(action.node, desired, now);
      if (action.kind === "set-features") this.#isReloadDue = true;
    }
    if (this.#isReloadDue)
      this.#isReloadDue = !(await this.#runScontrol(["reconfigure"], signal, RECONFIGURE_MS));
    // The pace may hold back a change, which a later call then makes.
    const isSettled = !this.#isReloadDue && planRegistered(desired, nodes).actions.length === 0;
    return { drains, isChanged: actions.length > 0, isSettled };
  }

  async #runScontrol(args: readonly string[], signal: AbortSignal, baseMs?: number): Promise<boolean> {
    const { failed, stderr } = await scontrol(args, this.#timeouts, signal, baseMs);
    if (failed)
      this.#logger.warn("cannot update the node registrations in slurmctld", { args, error: stderr });
    return !failed;
  }
}

async function isPending(hash: string): Promise<boolean> {
  const { configHash, configRecord } = await observeConfiguration();
  return configHash !== hash && configRecord?.refused?.hash !== hash;
}

function argumentsOf(action: RegisteredAction): readonly string[] {
  const name = `NodeName=${action.node}`;
  if (action.kind === "forget") return ["delete", name];
  const features = action.features.join(",");
  return ["update", name, `AvailableFeatures=${features}`, `ActiveFeatures=${features}`];
}
