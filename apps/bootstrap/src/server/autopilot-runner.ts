import type { AutopilotPlan } from "@cluster-os/election";
import { describeError } from "@cluster-os/std";
import {
  Autopilot,
  type AutopilotOptions,
  type AutopilotView,
  type RolesStore,
} from "./autopilot/autopilot.ts";
import { eventsOf, type AutopilotChange } from "./autopilot/events.ts";
import { memoized, RARE_RESYNC_MS } from "./gated-task.ts";
import { AutopilotPace } from "./autopilot/pace.ts";
import type { ServerWatches } from "./watches.ts";
import type { Components } from "./components.ts";
import type { ControlPlaneOptions } from "./control-plane-options.ts";

/** Decides when autopilot runs, and connects it to the API and the watch caches. */
export class AutopilotRunner {
  readonly #options: ControlPlaneOptions;
  readonly #watches: ServerWatches;
  readonly #components: () => Components | undefined;
  readonly #autopilot: Autopilot;
  readonly #pace: AutopilotPace;
  readonly nodes: AutopilotOptions["nodes"];

  constructor(
    options: ControlPlaneOptions,
    watches: ServerWatches,
    components: () => Components | undefined,
    record: AutopilotOptions["record"],
  ) {
    this.#options = options;
    this.#watches = watches;
    this.#components = components;
    const { distribution, view, timeouts, clock, logger } = options;
    this.#pace = new AutopilotPace(timeouts);
    this.nodes = memoized(() => view.revision, options.autopilot.nodes);
    this.#autopilot = new Autopilot({
      ...options.autopilot,
      nodes: this.nodes,
      removeDeadMember: (member, signal) => distribution.bury(member, signal),
      onChange: (change) => this.#onAutopilotChange(change),
      record,
      timeouts,
      clock,
      logger,
    });
  }

  get view(): AutopilotView | undefined {
    return this.#autopilot.view;
  }

  planRetirement(mayReduce: boolean): AutopilotPlan | undefined {
    const { isReady, self } = this.#options;
    this.#pace.wake(this.#options.clock.now());
    return isReady() ? this.#autopilot.planRetirement(self, mayReduce) : undefined;
  }

  async round(isLeader: boolean, signal: AbortSignal): Promise<void> {
    const { view } = this.#options;
    const roles = this.#components()?.roles;
    if (!roles || !view.epoch.isEstablished) return;
    const { autopilot, clock } = this.#options;
    const watches = this.#watches;
    // The leader publishes its plan in the ClusterConfiguration, which notifies a follower that nodes have changed.
    const ofNodes = isLeader ? [watches.nodes, watches.clusterNodes] : [];
    const revisions = [watches.roles, watches.retiring, watches.configuration, ...ofNodes].map(
      ({ revision }) => revision,
    );
    const inputs = [this.nodes(), autopilot.known(), autopilot.policy(), revisions];
    if (this.#pace.skips(isLeader, this.#autopilot.view, inputs, clock.now())) return;
    const known = () => ({ epoch: view.rolesEpoch, servers: view.servers });
    let reads = 0;
    const store: RolesStore = {
      listEveryMs: this.#listEveryMs(isLeader),
      // A second read checks the plan before a server is removed, and must come from the API.
      read: async () => ((reads += 1) === 1 ? roles.cached(known()) : undefined) ?? roles.read(known()),
      decide: (next) => roles.decide(next),
      retiring: () => roles.retiring(),
      kubelets: () => roles.kubelets(),
      zones: () => roles.zones(),
      members: () => roles.members(),
    };
    try {
      await this.#autopilot.round(store, isLeader, signal);
    } catch (error) {
      // The leader's other work does not depend on autopilot.
      this.#options.logger.warn("autopilot reconciliation failed", { error: describeError(error) });
    }
  }

  /** Lists of all nodes are free for the leader, which caches them. An idle follower rarely repeats them. */
  #listEveryMs(isLeader: boolean): number | undefined {
    const { nodes, clusterNodes } = this.#watches;
    if (isLeader) return nodes.cached && clusterNodes.cached ? 0 : undefined;
    const last = this.#autopilot.view;
    // Evaluated as of the previous pass, so that at least one list follows every change.
    return last && this.#pace.isIdle(last, last.at) ? RARE_RESYNC_MS : undefined;
  }

  async #onAutopilotChange(change: AutopilotChange): Promise<void> {
    // Release the lock of a withdrawn candidate, so that it does not block other promotions.
    if (change.action.kind === "withdraw") await this.#components()?.slot.release(change.action.nodeId);
    for (const { node, event } of eventsOf(change)) await this.#components()?.events.emit(node, event);
  }
}
