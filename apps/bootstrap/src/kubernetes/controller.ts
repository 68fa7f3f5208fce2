import { generationOf } from "@cluster-os/admission";
import type { KubernetesState } from "@cluster-os/api";
import type { NodeId } from "@cluster-os/identity";
import type {
  Distribution,
  JoinCredentials,
  KubernetesStatus,
  NodePlacement,
  RestoreRequest,
} from "@cluster-os/kubernetes";
import { describeError, type Logger } from "@cluster-os/std";
import type { OperationRecordFile } from "./operation-record.ts";
import {
  planKubernetes,
  roleAfter,
  type OperationRecord,
  type KubernetesAction,
  type KubernetesObserved,
} from "./plan.ts";
import { RestoreQueue } from "./restoration.ts";
import { RoleChanges, type RoleChangeHooks } from "./role-changes.ts";

export interface KubernetesControllerOptions extends RoleChangeHooks {
  readonly distribution: Distribution;
  readonly record: OperationRecordFile;
  /** Returns the planner's current inputs, except for the operation record. */
  readonly observe: () => Omit<KubernetesObserved, "record">;
  /** This node's Kubernetes configuration. Only called while the node is a member with a mesh address. */
  readonly placement: () => NodePlacement;
  /** Returns undefined if the server cannot grant credentials yet. */
  readonly requestCredentials: (
    from: NodeId,
    role: "server" | "worker",
    operation: "join" | "promote",
    signal: AbortSignal,
  ) => Promise<JoinCredentials | undefined>;
  /** Called with the current state, both when it changes and when an operation completes. */
  readonly onState: (state: KubernetesState, epoch: number) => void;
  readonly onJoined: (epoch: number) => Promise<void>;
  /** Called after etcd was restored here. This node is then the only server, regardless of earlier roles. */
  readonly onRestored: (request: RestoreRequest) => Promise<void>;
  /** Whether an operation that issues certificates may start: not while this node's clock is far from the servers' clocks. */
  readonly mayStart: (signal: AbortSignal, isBootstrapping?: boolean) => Promise<boolean>;
  /** Whether this node has a Kubernetes version with which it can join. If not, it installs the cluster's version. */
  readonly mayJoin: (signal: AbortSignal) => Promise<boolean>;
  /** Runs after `initServer` with the administrator's access, before any node may join. */
  readonly afterInit: (signal: AbortSignal) => Promise<void>;
  /** node-agent's unit on this node. It reports to Kubernetes, so it runs while the node is part of Kubernetes. */
  readonly agent: { start(signal: AbortSignal): Promise<void>; stop(signal: AbortSignal): Promise<void> };
  /** Called in each pass on a node that has joined, to renew its certificates or upgrade it if needed. */
  readonly maintain: (status: KubernetesStatus, signal: AbortSignal) => Promise<void>;
  readonly step: (name: string) => void;
  readonly logger: Logger;
}

/**
 * Turns this node into the server or worker that it was elected to be, and reports its progress. It is the only caller of
 * {@link Distribution}'s operations, so they never overlap.
 */
export class KubernetesController {
  readonly #options: KubernetesControllerOptions;
  readonly #roles: RoleChanges;
  readonly #restoreQueue = new RestoreQueue();
  #state: KubernetesState = "waiting";
  #status: KubernetesStatus | undefined;
  #role: "server" | "worker" | undefined;
  #restoring: RestoreRequest | undefined;
  #isRoleChangePending = false;
  /** Whether this process has started the Kubernetes services for the role on disk. This happens once after each start. */
  #isResumed = false;

  constructor(options: KubernetesControllerOptions) {
    this.#options = options;
    this.#roles = new RoleChanges(options, {
      run: (operation, epoch, run) => this.#runOperation(operation, epoch, "joining", run),
      start: (operation, epoch) => this.#startOperation(operation, epoch, "joining"),
      complete: (operation, epoch) => this.#completeOperation(operation, epoch),
      clear: () => this.#clear(),
    });
  }

  get state(): KubernetesState {
    return this.#state;
  }

  /** This node's current Kubernetes role, which may differ from the elected one; undefined until an operation has completed. */
  get role(): "server" | "worker" | undefined {
    return this.#role;
  }

  /** The restore in progress, if there is one. */
  get restoring(): RestoreRequest | undefined {
    return this.#restoring;
  }

  /** Whether a role change is waiting to start, in which case the next pass should run soon. */
  get isRoleChangePending(): boolean {
    return this.#isRoleChangePending;
  }

  /** The status in the last pass; undefined while this node has no Kubernetes. */
  get status(): KubernetesStatus | undefined {
    return this.#status;
  }

  /** Runs one reconcile pass: observes, plans and executes one operation. */
  async round(signal: AbortSignal): Promise<void> {
    const { logger, distribution, record } = this.#options;
    const stored = await record.read();
    this.#role = stored?.isComplete ? roleAfter(stored.act) : undefined;
    this.#restoring = stored?.isComplete === false ? stored.restore : undefined;
    const observed = { ...this.#options.observe(), record: stored };
    this.#isRoleChangePending = false;
    const request = this.#restoreQueue.request;
    const action: KubernetesAction = request
      ? { kind: "restore", epoch: observed.epoch, request }
      : planKubernetes(observed);
    switch (action.kind) {
      case "wait":
        return this.#setState("waiting", observed.epoch);
      case "reset":
        logger.warn("resetting an incomplete Kubernetes setup", { reason: action.reason });
        this.#setState("waiting", observed.epoch);
        await this.#options.agent.stop(signal);
        if (action.mayVote) await distribution.withdraw(this.#options.placement().servers, signal);
        await distribution.reset(signal);
        return this.#clear();
      case "run":
        return this.#runJoined(stored as OperationRecord, signal);
      case "init-server":
        if (!(await this.#options.mayStart(signal, true))) return this.#setState("waiting", observed.epoch);
        return this.#runOperation("init-server", action.epoch, "initialising", async () => {
          await distribution.initServer({ ...this.#options.placement() }, signal);
          await this.#options.afterInit(signal);
        });
      case "join-server":
      case "join-worker":
        return this.#join(action, signal);
      case "promote":
      case "step-down":
        // The node keeps its current role until the change is granted.
        this.#isRoleChangePending = !(this.#isResumed && (await this.#roles.change(action, signal)));
        if (!this.#isRoleChangePending) return;
        return this.#runJoined(stored as OperationRecord, signal);
      case "recover":
        this.#setState("starting", action.epoch);
        // It may already be a voter that the other servers need for quorum.
        if (!this.#isResumed) await this.#resumeRemainder(signal);
        return this.#roles.recover(action, signal);
      case "restore":
        return this.#restoreQueue.execute(() => this.#restore(action.request, action.epoch, signal));
      default:
        action satisfies never;
    }
  }

  /** Restores etcd on this node in the next pass. Resolves when the restore is complete. */
  restore(request: RestoreRequest): Promise<void> {
    return this.#restoreQueue.enqueue(request);
  }

  async #restore(request: RestoreRequest, epoch: number, signal: AbortSignal): Promise<void> {
    const { distribution, onRestored } = this.#options;
    await this.#startOperation("restore", epoch, "starting", request);
    await distribution.restore(request, signal);
    await onRestored(request);
    await this.#completeOperation("restore", epoch);
  }

  /** Removes Kubernetes from this node permanently. Stop the loops first. */
  async leave(signal: AbortSignal): Promise<void> {
    const { agent, distribution, record } = this.#options;
    await agent.stop(signal);
    await this.#tryWithdraw(signal);
    await distribution.reset(signal);
    await record.remove();
  }

  /** Like {@link leave}, for a cluster that no longer exists. A server's data is archived. */
  async abandon(signal: AbortSignal): Promise<void> {
    const { agent, distribution, record } = this.#options;
    await agent.stop(signal);
    const { kind } = await distribution.status(signal);
    if (kind === "server") await distribution.setAside(signal);
    await distribution.reset(signal);
    await record.remove();
  }

  /** Removes the etcd member of an incomplete join, if possible. The node leaves even if the other servers are unreachable. */
  async #tryWithdraw(signal: AbortSignal): Promise<void> {
    const { record, distribution, placement, logger } = this.#options;
    const stored = await record.read();
    if (stored?.act !== "join-server" || stored.isComplete) return;
    try {
      await distribution.withdraw(placement().servers, signal);
    } catch (error) {
      signal.throwIfAborted();
      logger.warn("leaving without removing this node's etcd member", { reason: describeError(error) });
    }
  }

  async #join(
    action: { readonly kind: "join-server" | "join-worker"; readonly epoch: number; readonly from: NodeId },
    signal: AbortSignal,
  ): Promise<void> {
    const { distribution } = this.#options;
    const role = action.kind === "join-server" ? "server" : "worker";
    this.#setState("waiting", action.epoch);
    if (!(await this.#options.mayStart(signal)) || !(await this.#options.mayJoin(signal))) return;
    // Request them before writing the record, so that a server that has to wait for the lock has not started anything.
    const credentials = await this.#options.requestCredentials(action.from, role, "join", signal);
    if (!credentials) return;
    await this.#runOperation(action.kind, action.epoch, "joining", async () => {
      const request = { ...this.#options.placement(), credentials };
      if (credentials.role === "server") await distribution.joinServer({ ...request, credentials }, signal);
      else await distribution.joinWorker(request, signal);
    });
    if (role === "server") this.#options.onChanged(action.from);
  }

  async #runOperation(
    operation: OperationRecord["act"],
    epoch: number,
    state: KubernetesState,
    run: () => Promise<void>,
  ): Promise<void> {
    await this.#startOperation(operation, epoch, state);
    await run();
    await this.#completeOperation(operation, epoch);
  }

  async #startOperation(
    operation: OperationRecord["act"],
    epoch: number,
    state: KubernetesState,
    restore?: RestoreRequest,
  ): Promise<void> {
    const { record, step, observe } = this.#options;
    const { rolesEpoch } = observe();
    await record.write({ act: operation, epoch, rolesEpoch, isComplete: false, ...(restore && { restore }) });
    this.#role = undefined;
    this.#restoring = restore;
    this.#setState(state, epoch);
    step(operation);
  }

  async #completeOperation(operation: OperationRecord["act"], epoch: number): Promise<void> {
    const { distribution, record, step, onJoined, observe } = this.#options;
    // A complete operation is never repeated, so its files have to be on the disk before the record is.
    await distribution.flush?.();
    await record.write({ act: operation, epoch, rolesEpoch: observe().rolesEpoch, isComplete: true });
    this.#isResumed = operation !== "set-aside";
    this.#role = roleAfter(operation);
    this.#restoring = undefined;
    step(`${operation} done`);
    if (isFirstServer(operation)) await onJoined(epoch);
    this.#setState("starting", epoch);
  }

  /** Clears the record and the state after Kubernetes was removed from this node. */
  async #clear(): Promise<void> {
    await this.#options.record.remove();
    this.#isResumed = false;
    this.#status = undefined;
    this.#role = undefined;
  }

  async #runJoined(stored: OperationRecord, signal: AbortSignal): Promise<void> {
    // Reported in every pass, because a restarted protocol may not have it on disk. The protocol ignores duplicates.
    if (isFirstServer(stored.act)) await this.#options.onJoined(stored.epoch);
    if (!this.#isResumed) await this.#resume(signal);
    await this.#followRecovery(stored, signal);
    await this.#options.agent.start(signal);
    const status = await this.#options.distribution.status(signal);
    this.#status = status;
    const isReady =
      status.kind === "server" ? status.apiReady : status.kind === "worker" && status.kubeletActive;
    this.#setState(isReady ? "ready" : "starting", stored.epoch);
    await this.#options.maintain(status, signal);
    if (status.kind === "server" && isReady) await this.#options.distribution.removeShutdownPods?.(signal);
  }

  /** Registers a worker again once after each recovery, because the restored etcd may be older than its Node. */
  async #followRecovery(stored: OperationRecord, signal: AbortSignal): Promise<void> {
    const { observe, distribution, record } = this.#options;
    const { rolesEpoch } = observe();
    if (roleAfter(stored.act) !== "worker" || generationOf(rolesEpoch) <= generationOf(stored.rolesEpoch))
      return;
    await distribution.registerAnew(signal);
    await record.write({ ...stored, rolesEpoch });
  }

  async #resume(signal: AbortSignal): Promise<void> {
    await this.#options.distribution.resume(this.#options.placement(), signal);
    this.#isResumed = true;
  }

  /** An interrupted role change can leave a node that is neither server nor worker. */
  async #resumeRemainder(signal: AbortSignal): Promise<void> {
    try {
      await this.#resume(signal);
    } catch (error) {
      if ((await this.#options.distribution.status(signal)).kind !== "none") throw error;
    }
  }

  #setState(state: KubernetesState, epoch: number): void {
    if (state !== this.#state) {
      this.#options.logger.info("Kubernetes state changed", { state, epoch });
      if (state === "ready") this.#options.step("kubernetes ready");
    }
    this.#state = state;
    this.#options.onState(state, epoch);
  }
}

/** Whether the operation counts toward establishing the cluster. */
function isFirstServer(operation: OperationRecord["act"]): boolean {
  return operation === "init-server" || operation === "join-server";
}
