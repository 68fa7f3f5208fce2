import type { NodeId } from "@cluster-os/identity";
import type { Distribution, JoinCredentials, KubernetesStatus, NodePlacement } from "@cluster-os/kubernetes";
import type { Logger } from "@cluster-os/std";
import type { KubernetesAction, RoleOperation } from "./plan.ts";

/** The requests and notifications that a role change needs. */
export interface RoleChangeHooks {
  /** Requests permission to step down. Returns whether etcd still lists this node, or undefined if it has to wait. */
  readonly requestStepDown: (
    from: NodeId,
    mode: "demote" | "set-aside",
    signal: AbortSignal,
  ) => Promise<{ readonly isMember: boolean } | undefined>;
  /** Called when an operation has completed, so that the lock that `grantedBy` granted is released. */
  readonly onChanged: (grantedBy: NodeId) => void;
  /** Called when this node no longer has any server state. */
  readonly onDemoted: () => Promise<void>;
}

export interface RoleChangesOptions extends RoleChangeHooks {
  readonly distribution: Pick<Distribution, "promote" | "demote" | "setAside" | "status" | "reset">;
  readonly placement: () => NodePlacement;
  readonly requestCredentials: (
    from: NodeId,
    role: "server" | "worker",
    operation: "join" | "promote",
    signal: AbortSignal,
  ) => Promise<JoinCredentials | undefined>;
  readonly mayStart: (signal: AbortSignal) => Promise<boolean>;
  readonly logger: Logger;
}

/** The controller's functions that update the operation record. */
export interface OperationRecorder {
  readonly run: (operation: RoleOperation, epoch: number, run: () => Promise<void>) => Promise<void>;
  readonly start: (operation: RoleOperation, epoch: number) => Promise<void>;
  readonly complete: (operation: RoleOperation, epoch: number) => Promise<void>;
  readonly clear: () => Promise<void>;
}

type Change = Extract<KubernetesAction, { readonly kind: "promote" | "step-down" }>;
type Recovery = Extract<KubernetesAction, { readonly kind: "recover" }>;

/** Promotes a worker, demotes a server, and finishes or rolls back an interrupted role change. */
export class RoleChanges {
  readonly #options: RoleChangesOptions;
  readonly #operations: OperationRecorder;

  constructor(options: RoleChangesOptions, operations: OperationRecorder) {
    this.#options = options;
    this.#operations = operations;
  }

  /** Executes a role change. Returns false, without having started anything, if it has to wait. */
  async change({ kind, epoch, from }: Change, signal: AbortSignal): Promise<boolean> {
    return kind === "promote" ? this.#promote(epoch, from, signal) : this.#stepDown(epoch, from, signal);
  }

  /** Completes a promotion if the node is a healthy voter with a ready API server, and rolls back anything else. */
  async recover({ act, epoch, from }: Recovery, signal: AbortSignal): Promise<void> {
    const { distribution, placement, logger } = this.#options;
    const status = await distribution.status(signal);
    if (act === "promote" && isHealthyServer(status, placement().nodeName)) {
      logger.info("the promotion had already completed");
      return this.#operations.complete("promote", epoch);
    }
    if (from === undefined) return;
    const response = await this.#options.requestStepDown(from, "set-aside", signal);
    if (!response) return;
    logger.warn("rolling back an incomplete role change", { act });
    await this.#archive(epoch, from, signal);
  }

  async #promote(epoch: number, from: NodeId, signal: AbortSignal): Promise<boolean> {
    const { distribution, placement, requestCredentials, onChanged, mayStart } = this.#options;
    if (!(await mayStart(signal))) return false;
    const credentials = await requestCredentials(from, "server", "promote", signal);
    if (credentials?.role !== "server") return false;
    await this.#operations.run("promote", epoch, () =>
      distribution.promote({ ...placement(), credentials }, signal),
    );
    onChanged(from);
    return true;
  }

  async #stepDown(epoch: number, from: NodeId, signal: AbortSignal): Promise<boolean> {
    const { distribution, requestStepDown, onChanged, onDemoted } = this.#options;
    const response = await requestStepDown(from, "demote", signal);
    if (!response) return false;
    if (!response.isMember) {
      await this.#archive(epoch, from, signal);
      return true;
    }
    await this.#operations.run("demote", epoch, async () => {
      await distribution.demote(signal);
      // Inside the operation, so that the authority key is dropped even if the operation is interrupted here.
      await onDemoted();
    });
    onChanged(from);
    return true;
  }

  async #archive(epoch: number, from: NodeId, signal: AbortSignal): Promise<void> {
    const { distribution, onChanged, onDemoted } = this.#options;
    await this.#operations.start("set-aside", epoch);
    await distribution.setAside(signal);
    await onDemoted();
    const { kind } = await distribution.status(signal);
    if (kind === "worker") await this.#operations.complete("set-aside", epoch);
    else await this.#operations.clear();
    onChanged(from);
  }
}

/** Whether this node is a fully working server. */
function isHealthyServer({ kind, apiReady, etcdMembers }: KubernetesStatus, nodeName: string): boolean {
  const own = etcdMembers.find(({ name }) => name === nodeName);
  return kind === "server" && apiReady && own?.healthy === true && !own.isLearner;
}
