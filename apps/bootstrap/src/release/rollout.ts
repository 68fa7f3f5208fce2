import type { StorageDecision } from "@cluster-os/api";
import type { Clock, Timeouts } from "@cluster-os/std";
import {
  conditionsToKeep,
  inUpgradeOrder,
  lostCondition,
  settleSeconds,
  stallRejection,
  unhealthyNode,
  type ReleaseNode,
} from "./plan.ts";
import type { NodeProgress, ReleaseOrder, RolloutState, CurrentNode } from "./protocol.ts";

/** How many nodes fetch the bundle at the same time. */
const MAX_CONCURRENT_FETCHES = 4;
const MAX_HOLDERS = 64;

/** What the rollout reads and changes in the cluster. Every call can be repeated. */
export interface RolloutCluster {
  nodes(): Promise<readonly ReleaseNode[]>;
  controlPlaneProblem(): Promise<string | undefined>;
  pause(): string | undefined;
  /** Undefined if the node does not respond. */
  order(node: ReleaseNode, order: ReleaseOrder): Promise<NodeProgress | undefined>;
  storage(): Promise<(node: string) => StorageDecision>;
  cordon(node: string): Promise<void>;
  /** Leaves an administrator's cordon in place. */
  uncordon(node: string): Promise<void>;
  /** Resolves to the reason why pods remain. */
  evict(node: string): Promise<string | undefined>;
  /** Takes or renews the lock for changes of the control plane. */
  lock(node: ReleaseNode): Promise<boolean>;
  unlock(node: ReleaseNode): Promise<void>;
}

export interface RolloutOptions {
  readonly self: string;
  readonly cluster: RolloutCluster;
  readonly timeouts: Timeouts;
  readonly clock: Pick<Clock, "now">;
}

type Change = Partial<Pick<RolloutState, "state" | "what" | "turn" | "upgraded" | "wasDone">>;

const waiting = (what: string): Change => ({ state: "waiting", what });
const upgrading = (what: string): Change => ({ state: "upgrading", what });
const stopped = (what: string): Change => ({ state: "stopped", what });

/** Rolls out a release to the nodes, on the leader. A step acts only on what an earlier step has stored. */
export class ReleaseRollout {
  readonly #options: RolloutOptions;
  #id = "";
  /** The prepared nodes, and whether each needs a reboot. */
  readonly #prepared = new Map<string, boolean>();
  #healthy: { readonly process: string; readonly since: number } | undefined;

  constructor(options: RolloutOptions) {
    this.#options = options;
  }

  /** Takes one step, and returns the state to store. */
  async step(rollout: RolloutState): Promise<RolloutState> {
    const { cluster, self } = this.#options;
    const { release, turn: current, state } = rollout;
    const hasEnded = state === "none" || state === "stopped";
    if (hasEnded && !current) return rollout;
    if (this.#id !== release.id) this.#prepared.clear();
    this.#id = release.id;
    const nodes = inUpgradeOrder(await cluster.nodes(), self);
    const node = nodes.find(({ name }) => name === current?.node);
    let change: Change;
    if (!current) change = await this.#chooseNext(rollout, nodes);
    else if (hasEnded) change = await this.#cleanUp(rollout, current, node);
    else if (!node) change = stopped(`${current.node} left the cluster during its upgrade`);
    else if (current.conditions) change = await this.#install(rollout, current, node);
    else change = await this.#clearForInstall(rollout, current, node, nodes);
    return { ...rollout, ...change };
  }

  async #chooseNext(rollout: RolloutState, nodes: readonly ReleaseNode[]): Promise<Change> {
    const due = nodes.filter(({ name }) => !rollout.upgraded.includes(name));
    const skipped = due
      .filter(({ isAlive }) => !isAlive)
      .map(({ name }) => `${name} is upgraded when it returns`);
    const online = due.filter(({ isAlive }) => isAlive);
    const unfinished = await this.#prepare(rollout, online, skipped);
    if (unfinished) return unfinished;
    const next = online.find(({ name }) => this.#prepared.has(name));
    if (!next) {
      const others = skipped.slice(0, 5).join("; ");
      return { state: "done", wasDone: true, what: skipped.length === 0 ? "all nodes are upgraded" : others };
    }
    const obstacle = (await this.#unacceptedStall(rollout, online)) ?? (await this.#gate(nodes));
    const current = { node: next.name, needsReboot: this.#prepared.get(next.name) === true };
    return obstacle ?? { ...upgrading(`${next.name} is next`), turn: current };
  }

  /** Undefined once every node has checked the bundle. Late nodes that reject it are added to `skipped`. */
  async #prepare(
    rollout: RolloutState,
    nodes: readonly ReleaseNode[],
    skipped: string[],
  ): Promise<Change | undefined> {
    const busy: string[] = [];
    const current: string[] = [];
    for (const node of nodes.filter(({ name }) => !this.#prepared.has(name))) {
      if (busy.length === MAX_CONCURRENT_FETCHES) break;
      const response = await this.#order(rollout, node, "prepare");
      if (response?.state === "prepared") this.#prepared.set(node.name, response.needsReboot);
      else if (response?.state === "current") current.push(node.name);
      else if (response?.state !== "failed") busy.push(`${node.name}: ${activityOf(response)}`);
      else if (rollout.wasDone) skipped.push(`${node.name}: ${response.what}`);
      else return stopped(`${node.name}: ${response.what}`);
    }
    if (current.length > 0)
      return { ...upgrading("checking the nodes"), upgraded: [...rollout.upgraded, ...current] };
    return busy.length > 0 ? upgrading(busy.join("; ")) : undefined;
  }

  async #unacceptedStall(
    { acceptStall }: RolloutState,
    nodes: readonly ReleaseNode[],
  ): Promise<Change | undefined> {
    const rebooting = nodes.filter(({ name }) => this.#prepared.get(name));
    if (acceptStall || rebooting.length === 0) return undefined;
    const mayStop = await this.#options.cluster.storage();
    const needed = rebooting.find(({ name }) => mayStop(name).verdict === "confirm");
    return needed && stopped(stallRejection(needed.name, mayStop(needed.name).reason));
  }

  async #gate(nodes: readonly ReleaseNode[]): Promise<Change | undefined> {
    const { cluster } = this.#options;
    const pause = cluster.pause();
    if (pause !== undefined) return waiting(`autopilot is paused: ${pause}`);
    const problem = unhealthyNode(nodes) ?? (await cluster.controlPlaneProblem());
    return problem === undefined ? undefined : waiting(problem);
  }

  /** A drain can take days, so the gate is checked throughout. */
  async #clearForInstall(
    rollout: RolloutState,
    current: CurrentNode,
    node: ReleaseNode,
    nodes: readonly ReleaseNode[],
  ): Promise<Change> {
    if (!node.isAlive) return this.#releaseNode(current, node);
    const obstacle =
      (await this.#gate(nodes)) ??
      (current.needsReboot ? await this.#drain(rollout, node, nodes) : undefined);
    if (obstacle) return obstacle;
    if (node.role === "server" && !(await this.#options.cluster.lock(node)))
      return waiting("another node is changing the control plane");
    return {
      ...upgrading(`${node.name}: installing`),
      turn: { ...current, conditions: conditionsToKeep(node) },
    };
  }

  async #drain(
    rollout: RolloutState,
    { name, hasJobs }: ReleaseNode,
    nodes: readonly ReleaseNode[],
  ): Promise<Change | undefined> {
    const { cluster } = this.#options;
    await cluster.cordon(name);
    if (hasJobs) return waiting(`${name} needs a reboot, and waits for its SLURM jobs to finish`);
    // The pods of a single node have nowhere to go.
    const remaining =
      nodes.filter(({ isAlive }) => isAlive).length > 1 ? await cluster.evict(name) : undefined;
    if (remaining !== undefined) return waiting(`${name} needs a reboot, and still has pods: ${remaining}`);
    const { verdict, reason } = (await cluster.storage())(name);
    if (verdict === "confirm") return rollout.acceptStall ? undefined : stopped(stallRejection(name, reason));
    return verdict === "yes" ? undefined : waiting(`${name} cannot reboot yet: ${reason}`);
  }

  async #install(rollout: RolloutState, current: CurrentNode, node: ReleaseNode): Promise<Change> {
    const { name } = node;
    if (node.role === "server") await this.#options.cluster.lock(node);
    const response = await this.#order(rollout, node, "install");
    if (response?.state === "trial") return this.#evaluateTrial(rollout, current, node, response.startedAt);
    this.#healthy = undefined;
    if (response?.state === "current") {
      const upgraded = [...rollout.upgraded, name];
      return { ...upgrading(`${name} is upgraded`), ...(await this.#releaseNode(current, node)), upgraded };
    }
    if (response?.state === "failed") {
      const seen = current.problem === undefined ? "" : ` (last seen: ${current.problem})`;
      return { ...stopped(`${name}: ${response.what}${seen}`), ...(await this.#releaseNode(current, node)) };
    }
    // The rollback also restarts bootstrap, which must not hide an earlier problem.
    const problem = current.problem ?? (response ? undefined : activityOf(response));
    return { ...upgrading(`${name}: ${activityOf(response)}`), turn: { ...current, problem } };
  }

  async #evaluateTrial(
    rollout: RolloutState,
    current: CurrentNode,
    node: ReleaseNode,
    startedAt: number,
  ): Promise<Change> {
    const { cluster, clock, timeouts } = this.#options;
    const problem =
      lostCondition(node, current.conditions ?? []) ??
      (node.role === "server" ? await cluster.controlPlaneProblem() : undefined);
    const process = `${rollout.release.id} ${node.name} ${startedAt}`;
    if (problem !== undefined) this.#healthy = undefined;
    else if (this.#healthy?.process !== process) this.#healthy = { process, since: clock.now() };
    else if (clock.now() - this.#healthy.since >= settleSeconds(timeouts) * 1000)
      await this.#order(rollout, node, "confirm");
    return {
      ...upgrading(`${node.name}: ${problem ?? "checking that it stays healthy"}`),
      turn: { ...current, problem },
    };
  }

  /** After a stop or a cancellation. A node whose rollback may still reboot it stays cordoned. */
  async #cleanUp(
    rollout: RolloutState,
    current: CurrentNode,
    node: ReleaseNode | undefined,
  ): Promise<Change> {
    if (node && current.needsReboot && current.conditions) {
      const response = await this.#order(rollout, node, "prepare");
      if (!response || response.state === "trial" || response.state === "working") return {};
    }
    return this.#releaseNode(current, node);
  }

  async #releaseNode(current: CurrentNode, node: ReleaseNode | undefined): Promise<Change> {
    const { cluster } = this.#options;
    if (current.needsReboot) await cluster.uncordon(current.node);
    if (node?.role === "server") await cluster.unlock(node);
    return { turn: undefined };
  }

  #order(
    { release, from, upgraded, turn: current }: RolloutState,
    node: ReleaseNode,
    action: ReleaseOrder["action"],
  ): Promise<NodeProgress | undefined> {
    const holders = [...new Set([from, ...this.#prepared.keys(), ...upgraded])].slice(0, MAX_HOLDERS);
    return this.#options.cluster.order(node, {
      action,
      release,
      holders,
      isDrained: current?.needsReboot === true,
    });
  }
}

function activityOf(response: NodeProgress | undefined): string {
  if (!response) return "its bootstrap does not respond";
  return "what" in response ? response.what : "installing";
}
