import { basename } from "node:path";
import {
  FRONT_DOOR_KEY,
  FRONT_DOOR_SECRET,
  FrontDoorSpec,
  JUPYTER_CONSOLE_PATH,
  parseSecretJson,
  readSetupCode,
  SETUP_CODE_SECRET,
} from "@cluster-os/api";
import { RESOURCES, type Secret } from "@cluster-os/kube";
import type { NodeRole, RoleCondition, RoleContext, RoleLoop, RoleStatus, Watched } from "../role.ts";
import { Announcer } from "./announcer.ts";
import { Door } from "./door.ts";
import type { JupyterHost } from "./host.ts";
import { planConsole } from "./plan.ts";

const ROUND_MS = 2000;
const CONSOLE = basename(JUPYTER_CONSOLE_PATH);

/** The front door of JupyterHub on this node. It changes nothing until the API has answered, and outlives node-agent. */
export class JupyterRole implements NodeRole {
  readonly name = "jupyter";
  readonly #host: JupyterHost;
  readonly #operatorImage: string;
  readonly #door: Door;
  readonly #announcer: Announcer;
  readonly #desired: Watched<Secret | undefined>;
  readonly #setup: Watched<Secret | undefined>;

  constructor(context: RoleContext, host: JupyterHost, operatorImage: string) {
    this.#operatorImage = operatorImage;
    this.#host = host;
    this.#door = new Door(context, host);
    this.#announcer = new Announcer(context, host);
    this.#desired = context.watch(RESOURCES.secret, FRONT_DOOR_SECRET);
    this.#setup = context.watch(RESOURCES.secret, SETUP_CODE_SECRET);
  }

  loops(): readonly RoleLoop[] {
    const loop = (name: string, round: RoleLoop["round"]): RoleLoop => ({
      name,
      everyMs: ROUND_MS,
      round: async (signal) => (this.#desired.hasSynced ? await round(signal) : undefined),
    });
    return [
      loop("front-door", (signal) => this.#door.round(this.#spec(), signal)),
      loop("mdns", (signal) => this.#announce(signal)),
      loop("jupyter-console", () => this.#writeConsole()),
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

  async #announce(signal: AbortSignal): Promise<void> {
    const state = this.#door.status?.frontDoor;
    if (state) await this.#announcer.round(state === "Serving" ? this.#spec() : undefined, signal);
  }

  async #writeConsole(): Promise<void> {
    const spec = this.#spec();
    if (!spec) return this.#host.remove(CONSOLE);
    await this.#host.write(CONSOLE, JSON.stringify(planConsole(spec, readSetupCode(this.#setup.value))));
  }

  #spec(): FrontDoorSpec | undefined {
    const secret = this.#desired.value;
    const spec = secret && parseSecretJson(FrontDoorSpec, secret.data?.[FRONT_DOOR_KEY]);
    if (secret && !spec)
      throw new Error(
        `Secret ${FRONT_DOOR_SECRET} is damaged or from a newer version; the front door stays as it is`,
      );
    return spec;
  }
}
