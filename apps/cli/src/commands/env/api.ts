import {
  nearest,
  SOFTWARE_ENVIRONMENT_API_VERSION,
  SoftwareEnvironment,
  type SoftwareEnvironmentObject,
} from "@cluster-os/api";
import { CommandError, type Context } from "../../command.ts";
import { hasEnvironments } from "../../environments/read.ts";
import { captureKubectl, createObject, listClusterNodes, outputOf, waitForServer } from "../../kubectl.ts";
import type { Machine } from "../../machines.ts";
import { findSite } from "../../site.ts";

const ENVIRONMENTS = `${SoftwareEnvironment.plural}.${SoftwareEnvironment.group}`;

export type Spec = SoftwareEnvironmentObject["spec"];

/** The SoftwareEnvironments in the Kubernetes API, through kubectl on a server. */
export class EnvironmentApi {
  readonly server: Machine;
  readonly #context: Context;

  constructor(server: Machine, context: Context) {
    this.server = server;
    this.#context = context;
  }

  static async open(context: Context): Promise<EnvironmentApi> {
    return new EnvironmentApi(await waitForServer((await findSite(context)).machines, context), context);
  }

  async list(): Promise<readonly SoftwareEnvironmentObject[]> {
    const text = await this.#kubectl("list the environments", ["get", ENVIRONMENTS, "--output=json"]);
    return (JSON.parse(text) as { readonly items: readonly SoftwareEnvironmentObject[] }).items;
  }

  async find(name: string): Promise<SoftwareEnvironmentObject | undefined> {
    return (await this.list()).find(({ metadata }) => metadata.name === name);
  }

  async get(name: string): Promise<SoftwareEnvironmentObject> {
    const found = await this.find(name);
    if (found) return found;
    const names = (await this.list()).map(({ metadata }) => metadata.name);
    const meant = nearest(name, names);
    throw new CommandError(`there is no environment ${name}${meant ? `; did you mean ${meant}?` : ""}`, {
      hint: `${this.#context.program} env list`,
    });
  }

  /** Throws if a change to the environment would never be built. */
  async checkCanBuild(live: SoftwareEnvironmentObject | undefined): Promise<void> {
    if (live?.metadata.deletionTimestamp !== undefined)
      throw new CommandError(`the environment ${live.metadata.name} is being removed`, {
        hint: `use another name, or see what it waits for with \`${this.#context.program} env show ${live.metadata.name}\``,
      });
    if (await hasEnvironments(this.server)) return;
    if ((await listClusterNodes(this.server))?.every(({ status }) => status?.environments === undefined))
      throw new CommandError("no node has the package cluster-os-environments", {
        hint: "install it on every node",
      });
  }

  async create(name: string, spec: Spec): Promise<void> {
    const object = {
      apiVersion: SOFTWARE_ENVIRONMENT_API_VERSION,
      kind: SoftwareEnvironment.kind,
      metadata: { name },
      spec,
    };
    const result = await createObject(this.server, this.#context, ENVIRONMENTS, object);
    outputOf(`create ${name}`, result, this.#context.program);
  }

  /** Changes the given fields of the spec, and deletes those that are undefined. */
  async change(name: string, fields: Spec): Promise<void> {
    const live = await this.get(name);
    const object = { ...live, spec: { ...live.spec, ...fields } };
    const result = await captureKubectl(this.server, this.#context, ["replace", "--filename=-"], object);
    // The operator wrote the status in the meantime, or an attempt without a response was applied.
    if (result.stderr.includes("(Conflict)")) return this.change(name, fields);
    outputOf(`change ${name}`, result, this.#context.program);
  }

  async remove(name: string): Promise<void> {
    await this.#kubectl(`remove ${name}`, [
      "delete",
      ENVIRONMENTS,
      name,
      "--wait=false",
      "--ignore-not-found",
    ]);
  }

  async #kubectl(what: string, args: readonly string[]): Promise<string> {
    return outputOf(what, await captureKubectl(this.server, this.#context, args), this.#context.program);
  }
}
