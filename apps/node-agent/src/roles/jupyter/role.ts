import { basename } from "node:path";
import {
  FRONT_DOOR_KEY,
  FRONT_DOOR_SECRET,
  FrontDoorSpec,
  JUPYTER_CONSOLE_PATH,
  MDNS_UNIT,
  parseSecretJson,
  readSetupCode,
  SETUP_CODE_SECRET,
} from "@cluster-os/api";
import { RESOURCES, type Secret } from "@cluster-os/kube";
import type { Trigger } from "@cluster-os/reconcile";
import { RESYNC_MS, type LoopSpec } from "@cluster-os/reconcile/drivers";
import { throttled } from "../../throttled.ts";
import { parsedOnce } from "../parsed.ts";
import type { NodeRole, RoleCondition, RoleContext, RoleStatus, Watched } from "../role.ts";
import { Announcer } from "./announcer.ts";
import { Door, RESTART_MS } from "./door.ts";
import type { JupyterHost } from "./host.ts";
import { planConsole } from "./plan.ts";

const CONSOLE = basename(JUPYTER_CONSOLE_PATH);

const readSpec = parsedOnce(({ data }: Secret) => parseSecretJson(FrontDoorSpec, data?.[FRONT_DOOR_KEY]));

/** The front door of JupyterHub on this node. It changes nothing until the API has responded, and outlives node-agent. */
export class JupyterRole implements NodeRole {
  readonly name = "jupyter";
  readonly #host: JupyterHost;
  readonly #operatorImage: string;
  readonly #door: Door;
  readonly #announcer: Announcer;
  readonly #desired: Watched<Secret | undefined>;
  readonly #setup: Watched<Secret | undefined>;

  constructor(
    context: RoleContext,
    host: JupyterHost,
    operatorImage: string,
    door: Door = new Door(context, host),
  ) {
    this.#operatorImage = operatorImage;
    this.#host = host;
    this.#door = door;
    this.#announcer = new Announcer(context, host);
    this.#desired = context.watch(RESOURCES.secret, FRONT_DOOR_SECRET);
    this.#setup = context.watch(RESOURCES.secret, SETUP_CODE_SECRET);
  }

  loops(): readonly LoopSpec[] {
    const [door, host] = [this.#door, this.#host];
    const loop = (name: string, triggers: readonly Trigger[], round: LoopSpec["round"]): LoopSpec => ({
      name,
      triggers: [this.#desired.changed, ...triggers],
      round: async (signal) => (this.#desired.hasSynced ? await round(signal) : undefined),
    });
    const avahiChanged = throttled(host.unitChanged(MDNS_UNIT), RESTART_MS);
    return [
      loop("front-door", [door.changed], (signal) => door.reconcile(this.#spec(), signal)),
      // The probes keep their rate however long they take, which the timing of the election relies on.
      {
        name: "mdns",
        everyMs: RESTART_MS,
        triggers: [this.#desired.changed, door.statusChanged, avahiChanged],
        round: async (signal) => (await this.#announce(signal)) ?? RESYNC_MS,
      },
      loop("jupyter-console", [this.#setup.changed, host.fileChanged(CONSOLE)], () => this.#writeConsole()),
    ];
  }

  status(): RoleStatus | undefined {
    const door = this.#door.status;
    return door && { jupyter: { operatorImage: this.#operatorImage, ...door, ...this.#announcer.status } };
  }

  conditions(): readonly RoleCondition[] {
    return [];
  }

  stop(): Promise<void> {
    return Promise.resolve();
  }

  async #announce(signal: AbortSignal): Promise<number | undefined> {
    const state = this.#door.status?.frontDoor;
    return state && this.#announcer.reconcile(state === "Serving" ? this.#spec() : undefined, signal);
  }

  async #writeConsole(): Promise<void> {
    const spec = this.#spec();
    if (!spec) return this.#host.remove(CONSOLE);
    await this.#host.write(CONSOLE, JSON.stringify(planConsole(spec, readSetupCode(this.#setup.value))));
  }

  #spec(): FrontDoorSpec | undefined {
    const secret = this.#desired.value;
    const spec = readSpec(secret);
    if (secret && !spec)
      throw new Error(
        `Secret ${FRONT_DOOR_SECRET} is damaged or from a newer version; the front door stays as it is`,
      );
    return spec;
  }
}
