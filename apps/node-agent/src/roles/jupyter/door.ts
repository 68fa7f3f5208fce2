import { basename } from "node:path";
import {
  FRONT_DOOR_RUNNING_PATH,
  FRONT_DOOR_UNIT,
  parseRunningFrontDoor,
  type FrontDoorSpec,
  type JupyterNodeStatus,
} from "@cluster-os/api";
import { anyOf, distinct, Notifier, type Trigger } from "@cluster-os/reconcile";
import { describeError, type Instant } from "@cluster-os/std";
import type { RoleContext } from "../role.ts";
import { HAPROXY_FILES } from "./haproxy.ts";
import type { JupyterHost } from "./host.ts";
import { planDoor } from "./plan.ts";

const RUNNING = basename(FRONT_DOOR_RUNNING_PATH);
const RETRY_MS = 15_000;
/** No event reports that another process has released a port. */
const PORT_CHECK_MS = 5000;

/** Runs haproxy with the desired state. */
export class Door {
  readonly #context: Pick<RoleContext, "clock" | "logger" | "timeouts">;
  readonly #host: JupyterHost;
  #status: JupyterNodeStatus | undefined;
  #failure: { readonly digest: string; readonly at: Instant } | undefined;
  readonly #passes = new Notifier();
  readonly statusChanged: Trigger = distinct(this.#passes.trigger, () => this.#status?.frontDoor);

  constructor(context: Pick<RoleContext, "clock" | "logger" | "timeouts">, host: JupyterHost) {
    this.#context = context;
    this.#host = host;
  }

  get status(): JupyterNodeStatus | undefined {
    return this.#status;
  }

  get hostChanged(): Trigger {
    return anyOf(this.#host.unitChanged(FRONT_DOOR_UNIT), this.#host.fileChanged(RUNNING));
  }

  /** Returns the pause before the next pass if haproxy has failed or a port is in use. */
  async reconcile(spec: FrontDoorSpec | undefined, signal: AbortSignal): Promise<number | undefined> {
    try {
      return await this.#sync(spec, signal);
    } finally {
      this.#passes.notify();
    }
  }

  async #sync(spec: FrontDoorSpec | undefined, signal: AbortSignal): Promise<number | undefined> {
    const host = this.#host;
    const unit = await host.unitState(FRONT_DOOR_UNIT, signal);
    const running = parseRunningFrontDoor(await host.read(RUNNING));
    // Reading the socket tables is slow on a busy node, and only matters while a port is not ours.
    const hasBothPorts = unit === "active" && running?.ports.includes("80/tcp") === true;
    const listening = !spec || hasBothPorts ? [] : await host.listeningPorts();
    const plan = planDoor({ spec, unit, running, listening }, this.#context.timeouts);
    if (plan.action === "wait") return undefined;
    // The firewall closes before another process can take the port.
    if (plan.action === "close" || plan.action === "start") await host.remove(RUNNING);
    if (plan.action === "close") {
      if (unit === "active" || unit === "activating") await host.controlUnit("stop", FRONT_DOOR_UNIT, signal);
      for (const name of HAPROXY_FILES) await host.remove(name);
    }
    if (plan.action === "start" || plan.action === "reload") {
      // A failed start is a unit event too, and must not cause the next attempt.
      const { digest } = plan.running;
      const waitMs =
        this.#failure?.digest === digest ? this.#failure.at + RETRY_MS - this.#context.clock.now() : 0;
      if (waitMs > 0) return waitMs;
      for (const [name, content] of plan.files) await host.write(name, content);
      try {
        await host.controlUnit(plan.action, FRONT_DOOR_UNIT, signal);
      } catch (error) {
        signal.throwIfAborted();
        this.#failure = { digest, at: this.#context.clock.now() };
        this.#fail(plan.action, error);
        return RETRY_MS;
      }
      await host.write(RUNNING, JSON.stringify(plan.running));
      for (const name of HAPROXY_FILES) if (!plan.files.has(name)) await host.remove(name);
      this.#context.logger.info("configured the front door", {
        action: plan.action,
        ports: plan.running.ports,
      });
    }
    this.#status = plan.status;
    return plan.status.message === undefined ? undefined : PORT_CHECK_MS;
  }

  #fail(action: "start" | "reload", error: unknown): void {
    const problem =
      action === "start"
        ? "haproxy failed to start"
        : "haproxy rejected the new configuration and keeps the old one";
    this.#context.logger.error(problem, { error: describeError(error) });
    this.#status = {
      frontDoor: action === "start" ? "Failed" : "Serving",
      message: `${problem}; see \`journalctl -u ${FRONT_DOOR_UNIT}\``,
    };
  }
}
