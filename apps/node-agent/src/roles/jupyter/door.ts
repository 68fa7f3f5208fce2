import { basename } from "node:path";
import {
  FRONT_DOOR_RUNNING_PATH,
  FRONT_DOOR_UNIT,
  INGRESS_ROUTES,
  IngressRoutes,
  parseRunningFrontDoor,
  type FrontDoorSpec,
  type JupyterNodeStatus,
} from "@cluster-os/api";
import { RESOURCES, type ConfigMap } from "@cluster-os/kube";
import { anyOf, distinct, Notifier, type Trigger } from "@cluster-os/reconcile";
import { describeError, parseJson, type Instant } from "@cluster-os/std";
import { throttled } from "../../throttled.ts";
import { parsedOnce } from "../parsed.ts";
import type { RoleContext, Watched } from "../role.ts";
import { HAPROXY_CONFIG, HAPROXY_FILES } from "./haproxy.ts";
import type { DoorUnit, JupyterHost } from "./host.ts";
import { planDoor, statusOfIngress, type IngressState } from "./plan.ts";

const RUNNING = basename(FRONT_DOOR_RUNNING_PATH);
const RETRY_MS = 15_000;
/** No event reports that another process has released a port. */
const PORT_CHECK_MS = 5000;
/** The hub does not wait for {@link ROUTES_MS} at a start. */
const SYNC_CHECK_MS = 1000;
/** Limits how fast a unit that keeps exiting is started again. */
export const RESTART_MS = 2000;
/** Each reload leaves a process behind until its WebSockets close, so changes of the Ingresses are batched. */
const ROUTES_MS = 5000;

type DoorContext = Pick<RoleContext, "clock" | "logger" | "timeouts" | "watch">;

const readRoutes = parsedOnce(({ data }: ConfigMap) => parseJson(IngressRoutes, data?.[INGRESS_ROUTES.key]));

/** Runs haproxy with the desired state of the hub and of the Ingresses. */
export class Door {
  readonly #context: DoorContext;
  readonly #host: JupyterHost;
  readonly #unit: DoorUnit;
  readonly #routes: Watched<ConfigMap | undefined>;
  #ingress: IngressState | undefined;
  #status: JupyterNodeStatus | undefined;
  #failure: { readonly digest: string; readonly at: Instant } | undefined;
  readonly #passes = new Notifier();
  readonly statusChanged: Trigger = distinct(this.#passes.trigger, () => this.#status?.frontDoor);
  readonly ingressChanged: Trigger = distinct(this.#passes.trigger, () => this.#ingress);

  constructor(context: DoorContext, host: JupyterHost, unit: DoorUnit = FRONT_DOOR_UNIT) {
    this.#unit = unit;
    this.#routes = context.watch(RESOURCES.configMap, INGRESS_ROUTES.name);
    this.#context = context;
    this.#host = host;
  }

  get status(): JupyterNodeStatus | undefined {
    return this.#status;
  }

  get ingress(): IngressState | undefined {
    return this.#ingress;
  }

  get changed(): Trigger {
    const hostChanged = anyOf(this.#host.unitChanged(this.#unit), this.#host.fileChanged(RUNNING));
    return anyOf(throttled(hostChanged, RESTART_MS), throttled(this.#routes.changed, ROUTES_MS));
  }

  /** Returns the pause before the next pass if haproxy has failed or a port is in use. */
  async reconcile(spec: FrontDoorSpec | undefined, signal: AbortSignal): Promise<number | undefined> {
    // During an upgrade, the node may not be allowed to read the routes yet.
    if (!this.#routes.hasSynced && !this.#routes.isDenied) return SYNC_CHECK_MS;
    const routes = readRoutes(this.#routes.value);
    try {
      return await this.#sync(spec, routes, signal);
    } finally {
      this.#passes.notify();
    }
  }

  async #sync(
    spec: FrontDoorSpec | undefined,
    routes: IngressRoutes | undefined,
    signal: AbortSignal,
  ): Promise<number | undefined> {
    const host = this.#host;
    const isUnused = !spec && !routes && (await host.read(HAPROXY_CONFIG)) === undefined;
    const unit =
      isUnused && this.#unit !== FRONT_DOOR_UNIT ? "inactive" : await host.unitState(this.#unit, signal);
    const running = parseRunningFrontDoor(await host.read(RUNNING));
    // Reading the socket tables is slow on a busy node, and only matters while a port is not ours.
    const hasBothPorts = unit === "active" && running?.ports.includes("80/tcp") === true;
    const listening = (!spec && !routes) || hasBothPorts ? [] : await host.listeningPorts();
    const plan = planDoor({ spec, routes, unit, running, listening }, this.#context.timeouts);
    if (plan.action === "wait") return undefined;
    // The firewall closes before another process can take the port.
    if (plan.action === "close" || plan.action === "start") await host.remove(RUNNING);
    if (plan.action === "close") {
      if (unit === "active" || unit === "activating") await host.controlUnit("stop", this.#unit, signal);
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
        await host.controlUnit(plan.action, this.#unit, signal);
      } catch (error) {
        signal.throwIfAborted();
        this.#failure = { digest, at: this.#context.clock.now() };
        this.#report(spec, routes, this.#failureOf(plan.action, error), false);
        return RETRY_MS;
      }
      await host.write(RUNNING, JSON.stringify(plan.running));
      for (const name of HAPROXY_FILES) if (!plan.files.has(name)) await host.remove(name);
      this.#context.logger.info("configured the front door", {
        action: plan.action,
        ports: plan.running.ports,
      });
    }
    this.#report(spec, routes, plan.status, true);
    return plan.status.message === undefined ? undefined : PORT_CHECK_MS;
  }

  #report(
    spec: FrontDoorSpec | undefined,
    routes: IngressRoutes | undefined,
    status: JupyterNodeStatus,
    isApplied: boolean,
  ): void {
    this.#status = (spec?.cluster ?? spec?.site) ? status : { frontDoor: "Off" };
    this.#ingress = routes ? statusOfIngress(status, isApplied) : { state: "Off" };
  }

  #failureOf(action: "start" | "reload", error: unknown): JupyterNodeStatus {
    const problem =
      action === "start"
        ? "haproxy failed to start"
        : "haproxy rejected the new configuration and keeps the old one";
    this.#context.logger.error(problem, { error: describeError(error) });
    return {
      frontDoor: action === "start" ? "Failed" : "Serving",
      message: `${problem}; see \`journalctl -u ${this.#unit}\``,
    };
  }
}
