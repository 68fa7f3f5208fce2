import { once } from "node:events";
import { anyOf, distinct, Notifier, type Trigger } from "@cluster-os/reconcile";
import { Loop, type LoopSpec } from "@cluster-os/reconcile/drivers";
import { describeError } from "@cluster-os/std";
import type { RoleReport } from "../report/status.ts";
import type { NodeRole, OpenRole, RoleContext, RoleName } from "./role.ts";

type RolesOptions = Pick<RoleContext, "clock" | "rng" | "logger">;

/** The roles of this node. A role that throws is logged, and affects neither the other roles nor the node's report. */
export class Roles {
  readonly #options: RolesOptions;
  readonly #roles: NodeRole[] = [];
  /** Roles that could not be opened. Their last report stays, because a missing one would mean "not installed". */
  readonly #failed: RoleName[] = [];
  /** Each fires after every pass of its role. */
  readonly #passes = new Map<NodeRole, Notifier>();

  /** Fires when {@link reports} changes. Subscribe after the roles have been opened. */
  readonly reportsChanged: Trigger = this.#changeOf((role) => [role.status(), role.conditions()]);
  /** Fires when {@link notReadyForJobs} changes. Subscribe after the roles have been opened. */
  readonly readinessChanged: Trigger = this.#changeOf((role) => role.isReadyForJobs?.());

  constructor(options: RolesOptions) {
    this.#options = options;
  }

  async open(name: RoleName, open: OpenRole, context: RoleContext): Promise<void> {
    try {
      const role = await open(context);
      if (!role) return;
      this.#roles.push(role);
      this.#passes.set(role, new Notifier());
    } catch (error) {
      this.#failed.push(name);
      this.#logError(name, "cannot start the role; restart cluster-os-node-agent to try again", error);
    }
  }

  /** Runs the roles until `signal` is aborted. Each stops as soon as its own loops have ended. */
  async run(signal: AbortSignal): Promise<void> {
    await Promise.all(this.#roles.map((role) => this.#run(role, signal)));
  }

  reports(): readonly RoleReport[] {
    return [
      ...this.#roles.map((role) => ({
        name: role.name,
        status: this.#guarded(role, () => role.status()),
        conditions: this.#guarded(role, () => role.conditions()),
      })),
      ...this.#failed.map((name) => ({ name, status: undefined, conditions: undefined })),
    ];
  }

  /** The roles that have not yet prepared the node for jobs. */
  notReadyForJobs(): readonly RoleName[] {
    return this.#roles
      .filter((role) => this.#guarded(role, () => role.isReadyForJobs?.()) === false)
      .map(({ name }) => name);
  }

  async #run(role: NodeRole, signal: AbortSignal): Promise<void> {
    const loops = this.#guarded(role, () => role.loops()) ?? [];
    await Promise.all(loops.map((loop) => this.#start(role, loop, signal).stopped));
    if (!signal.aborted) await once(signal, "abort");
    try {
      await role.stop();
    } catch (error) {
      this.#logError(role.name, "cannot stop the role cleanly", error);
    }
  }

  #start(role: NodeRole, loop: LoopSpec, until: AbortSignal): Loop {
    const round: LoopSpec["round"] = async (signal) => {
      try {
        return await loop.round(signal);
      } finally {
        this.#passes.get(role)?.notify();
      }
    };
    const pacing = loop.everyMs === undefined ? "pause" : "interval";
    return new Loop({ ...loop, round, pacing, ...this.#options }, until);
  }

  #changeOf(select: (role: NodeRole) => unknown): Trigger {
    return (fire) => {
      const triggers = [...this.#passes].map(([role, { trigger }]) =>
        distinct(trigger, () => this.#guarded(role, () => select(role))),
      );
      return anyOf(...triggers)(fire);
    };
  }

  #guarded<T>(role: NodeRole, call: () => T): T | undefined {
    try {
      return call();
    } catch (error) {
      this.#logError(role.name, "the role failed", error);
      return undefined;
    }
  }

  #logError(role: RoleName, message: string, error: unknown): void {
    this.#options.logger.error(message, { role, error: describeError(error) });
  }
}
