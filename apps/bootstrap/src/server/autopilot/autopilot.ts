import { CAUSE_MAX_LENGTH, type AuditEvent } from "@cluster-os/admission";
import {
  AutopilotWatch,
  planAutopilot,
  serversAfter,
  type AutopilotAction,
  type AutopilotObserved,
  type AutopilotPlan,
  type AutopilotPolicy,
  type AutopilotSnapshot,
} from "@cluster-os/election";
import type { Retiring } from "@cluster-os/api";
import { nodeName, type NodeId } from "@cluster-os/identity";
import type { Distribution, EtcdMemberStatus } from "@cluster-os/kubernetes";
import type { Clock, Instant, Logger, Timeouts } from "@cluster-os/std";
import type { AutopilotChange } from "./events.ts";
import { outdatedNodes } from "../outdated.ts";
import type { Roles, StoredMember } from "./roles-object.ts";

/** Passes run every few seconds. After a longer gap than this, autopilot does not assume that the state stayed the same. */
const STALE_AFTER_MS = 30_000;
/** Zones and `spec.roles` seldom change, and reading them takes lists of all nodes. */
const LIST_EVERY_MS = 30_000;

export type GossipedNode = AutopilotSnapshot["nodes"][number] & { readonly isUnseen?: boolean };

export interface AutopilotOptions {
  /** Returns the current policy. */
  readonly policy: () => AutopilotPolicy;
  /** A reason to change nothing, besides an administrator's pause. */
  readonly blocker?: () => string | undefined;
  /** Whether servers are placed by zone. */
  readonly isZoneAware: () => boolean;
  /** Returns etcd's members with their node names; empty while etcd is unreachable. */
  readonly etcdMembers: (signal: AbortSignal) => Promise<readonly EtcdMemberStatus[]>;
  readonly nodes: () => readonly GossipedNode[];
  /** Returns the node ID for a node name; undefined if it is not a member. */
  readonly nodeIdOf: (name: string) => NodeId | undefined;
  /** The newest roles that this node's protocol knows. */
  readonly known: () => Pick<Roles, "epoch" | "servers">;
  /** Signs the roles and gossips them to all members. */
  readonly publish: (roles: {
    epoch: number;
    servers: readonly NodeId[];
    decidedAt: number;
  }) => Promise<void>;
  /** Removes a dead member. Returns false if it has recovered since it was observed. */
  readonly removeDeadMember: Distribution["bury"];
  readonly onChange: (change: AutopilotChange) => Promise<void>;
  /** Appends an event with this wall time to the audit log. Idempotent, and never throws. */
  readonly record: (event: AuditEvent, at: number) => Promise<void>;
  readonly timeouts: Timeouts;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Access to the roles object and to node data, with this server's identity. */
export interface RolesStore {
  /** How long the results of {@link zones} and {@link members} are reused, in milliseconds. Default: 30 s, scaled. */
  readonly listEveryMs?: number | undefined;
  read(): Promise<Roles>;
  decide(roles: Omit<Roles, "pause">): Promise<boolean>;
  /** The nodes that an administrator has marked as retiring from the control plane, by name. */
  retiring(): Promise<ReadonlyMap<string, Retiring>>;
  /** Each node's kubelet version, for example "v1.34.4", by node name. */
  kubelets(): Promise<ReadonlyMap<string, string>>;
  /** The zones of the nodes that have one, by node name. */
  zones(): Promise<ReadonlyMap<string, string>>;
  /** What the ClusterNodes record, by node name. A node that was removed has no entry. */
  members(): Promise<ReadonlyMap<string, StoredMember>>;
}

/** Autopilot's latest observation and plan. */
export interface AutopilotView {
  readonly epoch: number;
  readonly servers: readonly NodeId[];
  readonly plan: AutopilotPlan;
  /** The number of healthy voters. */
  readonly healthyVoters: number;
  /** Whether this server executes the plan. */
  readonly isLeader: boolean;
  readonly pause: string | undefined;
  readonly at: Instant;
}

/**
 * Maintains the set of control-plane nodes. Every ready server observes and plans, so that each knows how long a state has
 * lasted. Only the holder of the control Lease decides, by writing the next roles epoch to etcd. Other nodes learn the decision
 * from its record, which any server can sign, because all would sign the same bytes.
 */
export class Autopilot {
  readonly #options: AutopilotOptions;
  readonly #watch: AutopilotWatch;
  readonly #listEveryMs: number;
  #view: AutopilotView | undefined;
  #observed: AutopilotObserved | undefined;
  #zones: { readonly at: Instant; readonly byName: ReadonlyMap<string, string> } | undefined;
  #stored: { readonly at: Instant; readonly byName: ReadonlyMap<string, StoredMember> } | undefined;
  /** etcd's members as observed in this pass. */
  #members: readonly EtcdMemberStatus[] = [];

  constructor(options: AutopilotOptions) {
    this.#options = options;
    this.#watch = new AutopilotWatch(options.timeouts.ms(STALE_AFTER_MS));
    this.#listEveryMs = options.timeouts.ms(LIST_EVERY_MS);
  }

  /** Undefined until the first pass. */
  get view(): AutopilotView | undefined {
    return this.#view;
  }

  /** Returns the plan for the case that this node retires as a server; undefined until the first pass. */
  planRetirement(nodeId: NodeId, mayReduce: boolean): AutopilotPlan | undefined {
    const observed = this.#observed;
    if (!observed) return undefined;
    const nodes = observed.nodes.map((node) =>
      node.nodeId === nodeId ? { ...node, isRetiring: true, isDrained: false, mayReduce } : node,
    );
    return planAutopilot({ ...observed, nodes }, this.#options.clock.now());
  }

  async round(store: RolesStore, isLeader: boolean, signal: AbortSignal): Promise<void> {
    const { clock, known, publish, policy } = this.#options;
    const roles = await store.read();
    if (known().epoch > roles.epoch) return this.#adopt(store, isLeader);
    // First, publish any decision that a leader wrote to etcd but did not sign before it died.
    if (roles.epoch > known().epoch) await publish(roles);
    if (isLeader) await this.#recordRoles(roles);
    const voters = await this.#voters(signal);
    const { epoch, servers, pause } = roles;
    const now = clock.now();
    const members = await this.#withClusterNodes(this.#nodes(await store.retiring()), store, now);
    const nodes = await this.#withZones(members, store, now);
    const blocker = pause ?? this.#options.blocker?.();
    const snapshot = { nodes, servers, epoch, voters, ...(blocker !== undefined && { pause: blocker }) };
    const observed = await this.#withKubelets(
      { ...this.#watch.look(snapshot, now), policy: policy() },
      store,
      now,
    );
    this.#observed = observed;
    const plan = planAutopilot(observed, now);
    const healthyVoters = voters?.filter(({ isLearner, isHealthy }) => !isLearner && isHealthy).length ?? 0;
    this.#updateView({ epoch, servers, plan, healthyVoters, isLeader, pause, at: now });
    if (isLeader && plan.action.kind !== "none") await this.#execute(store, roles, plan, signal);
  }

  /**
   * Writes the members' roles to etcd, before any new decision. A record is only signed after etcd has the decision, so an etcd
   * that is behind must have been restored from an older state.
   */
  async #adopt(store: RolesStore, isLeader: boolean): Promise<void> {
    const { clock, known, logger } = this.#options;
    if (!isLeader) return;
    const { epoch, servers } = known();
    logger.warn("etcd has older roles than the members; updating it from the members' roles", { epoch });
    const cause = "etcd was restored from an older state";
    await store.decide({ epoch, servers, decidedAt: Math.round(clock.wallTime()), cause });
  }

  /** Returns the nodes with their retirement state. A node can announce its retirement, or an administrator can request it. */
  #nodes(wanted: ReadonlyMap<string, Retiring>): readonly GossipedNode[] {
    return this.#options.nodes().map((node) => {
      const mode = wanted.get(nodeName(node.nodeId));
      if (mode === undefined) return node;
      const mayReduce = node.mayReduce === true || mode === "anyway";
      return { ...node, isRetiring: true, isDrained: !node.isRetiring && !mayReduce, mayReduce };
    });
  }

  async #withZones(
    nodes: AutopilotSnapshot["nodes"],
    store: RolesStore,
    now: Instant,
  ): Promise<AutopilotSnapshot["nodes"]> {
    if (!this.#options.isZoneAware()) return nodes;
    if (this.#zones === undefined || now - this.#zones.at >= (store.listEveryMs ?? this.#listEveryMs))
      this.#zones = { at: now, byName: await store.zones() };
    const { byName } = this.#zones;
    return nodes.map((node) => {
      const zone = byName.get(nodeName(node.nodeId));
      return zone === undefined ? node : { ...node, zone };
    });
  }

  /**
   * Drops the unseen nodes that have left or were removed. The role `worker` without `server` has the same effect as
   * `controlPlane: never` in the node's config file.
   */
  async #withClusterNodes(
    nodes: readonly GossipedNode[],
    store: RolesStore,
    now: Instant,
  ): Promise<AutopilotSnapshot["nodes"]> {
    if (this.#stored === undefined || now - this.#stored.at >= (store.listEveryMs ?? this.#listEveryMs))
      this.#stored = { at: now, byName: await store.members() };
    const { byName } = this.#stored;
    return nodes.flatMap(({ isUnseen, ...node }) => {
      const stored = byName.get(nodeName(node.nodeId));
      if (isUnseen && (!stored || stored.hasLeft)) return [];
      return stored?.isWorkerOnly ? { ...node, limits: [...(node.limits ?? []), "opted-out"] } : node;
    });
  }

  /** Adds kubelet versions, but only before a promotion: this lists all nodes, and a pass runs every two seconds. */
  async #withKubelets(
    observed: AutopilotObserved,
    store: RolesStore,
    now: Instant,
  ): Promise<AutopilotObserved> {
    const { action } = planAutopilot(observed, now);
    if (action.kind !== "promote" && action.kind !== "replace") return observed;
    const kubelets = await store.kubelets();
    const outdated = outdatedNodes(kubelets, observed.servers.map(nodeName));
    const nodes = observed.nodes.map((node) => ({
      ...node,
      // A node that an administrator deleted still reports itself as ready, but must not get the root keys.
      isReady: node.isReady && kubelets.has(nodeName(node.nodeId)),
      isOutdated: outdated.has(nodeName(node.nodeId)),
    }));
    return { ...observed, nodes };
  }

  /** Logs the current roles. This runs after each decision and before the next, so a leader change cannot lose an entry. */
  async #recordRoles({ epoch, servers, decidedAt, cause }: Roles): Promise<void> {
    // The initial roles are in the genesis entry.
    if (epoch === 0) return;
    const why = cause === undefined ? {} : { cause: cause.slice(0, CAUSE_MAX_LENGTH) };
    await this.#options.record({ kind: "roles", epoch, servers: [...servers], ...why }, decidedAt);
  }

  /** Returns etcd's members, or undefined if one cannot be identified: a partial list could show a quorum that does not exist. */
  async #voters(signal: AbortSignal): Promise<AutopilotSnapshot["voters"]> {
    const members = await this.#options.etcdMembers(signal);
    this.#members = members;
    const voters = members.flatMap(({ name, isLearner, healthy }) => {
      const nodeId = this.#options.nodeIdOf(name);
      return nodeId === undefined ? [] : [{ nodeId, isLearner, isHealthy: healthy }];
    });
    return voters.length === members.length ? voters : undefined;
  }

  #updateView(view: AutopilotView): void {
    const before = this.#view?.plan;
    this.#view = view;
    if (before?.reason === view.plan.reason) return;
    const { action, reason, wanted } = view.plan;
    this.#options.logger.info("autopilot's plan changed", {
      wants: describeAction(action),
      reason,
      wanted,
      epoch: view.epoch,
    });
  }

  async #execute(
    store: RolesStore,
    roles: Roles,
    { action, reason }: AutopilotPlan,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, publish, onChange, logger } = this.#options;
    const change = describeAction(action);
    if (action.kind === "bury") {
      logger.warn("autopilot is changing the control plane", { act: change, reason });
      if (await this.#removeDeadMember(store, roles, action.nodeId, signal))
        await onChange({ action, reason, epoch: roles.epoch });
      return;
    }
    const next = {
      epoch: roles.epoch + 1,
      servers: serversAfter(roles.servers, action),
      decidedAt: Math.round(clock.wallTime()),
      cause: `${change}: ${reason}`,
    };
    logger.warn("autopilot is changing the control plane", { act: change, reason, epoch: next.epoch });
    if (!(await store.decide(next))) {
      // This server was the leader when it planned, but has since been frozen or partitioned.
      logger.warn("autopilot's change was rejected because another server decided first", {
        act: change,
        epoch: next.epoch,
      });
      return;
    }
    await publish(next);
    await onChange({ action, reason, epoch: next.epoch });
  }

  /**
   * Removes a dead member. This is the only action that is not protected by a conditional write to etcd, and this process may
   * have been frozen since it planned. So it checks the roles epoch again, and removes the member by its etcd member ID.
   */
  async #removeDeadMember(
    store: RolesStore,
    planned: Roles,
    nodeId: NodeId,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { removeDeadMember, record, clock, logger } = this.#options;
    const name = nodeName(nodeId);
    const memberId = this.#members.find((member) => member.name === name)?.id;
    const { epoch } = await store.read();
    if (epoch !== planned.epoch || memberId === undefined) return false;
    // Audit first, because the removal leaves no trace from which to write the entry later.
    await record({ kind: "removal", name, epoch }, clock.wallTime());
    const isRemoved = await removeDeadMember({ nodeName: name, memberId }, signal);
    if (!isRemoved) logger.warn("the node has returned and is not removed", { node: name });
    return isRemoved;
  }
}

/** Describes an action, for example "replace n-b by n-d". */
export function describeAction(action: AutopilotAction): string {
  switch (action.kind) {
    case "none":
      return "nothing";
    case "replace":
      return `replace ${nodeName(action.lost)} by ${nodeName(action.nodeId)}`;
    default:
      return `${action.kind} ${nodeName(action.nodeId)}`;
  }
}
