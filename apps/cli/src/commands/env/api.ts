import {
  architectureOf,
  SOFTWARE_ENVIRONMENT_API_VERSION,
  SoftwareEnvironment,
  type Architecture,
  type SoftwareEnvironmentObject,
} from "@cluster-os/api";
import { nearest } from "@cluster-os/config";
import { unlessConflict } from "@cluster-os/kube/error";
import { resourceOfDefinition } from "@cluster-os/kube/resource";
import { CommandError } from "@cluster-os/std";
import { callApi, type ApiCall } from "../../cluster/api-call.ts";
import { creating, deleting, listClusterNodes } from "../../cluster/api-objects.ts";
import type { Context } from "../../cluster/context.ts";
import { hasEnvironments } from "../../cluster/environments.ts";
import type { Host } from "../../cluster/hosts.ts";
import { waitForServer } from "../../cluster/kubectl.ts";
import { findSite } from "../../cluster/site.ts";

const ENVIRONMENTS = resourceOfDefinition<SoftwareEnvironmentObject>(SoftwareEnvironment);

export type Spec = SoftwareEnvironmentObject["spec"];

/** The SoftwareEnvironments in the Kubernetes API. */
export class EnvironmentApi {
  readonly server: Host;
  readonly #context: Context;

  constructor(server: Host, context: Context) {
    this.server = server;
    this.#context = context;
  }

  static async open(context: Context): Promise<EnvironmentApi> {
    return new EnvironmentApi(await waitForServer((await findSite(context)).hosts, context), context);
  }

  async list(): Promise<readonly SoftwareEnvironmentObject[]> {
    return (await this.#call("list the environments", (client) => client.list(ENVIRONMENTS))).items;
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

  /** Throws if no node could verify an image of the architecture. */
  async checkHasNodes(architecture: Architecture): Promise<void> {
    const found = (await listClusterNodes(this.server))?.flatMap((node) => architectureOf(node) ?? []) ?? [];
    if (found.length > 0 && !found.includes(architecture))
      throw new CommandError(`the bundle is for ${architecture}, and the cluster has no such node`, {
        hint: `run \`${this.#context.program} env build\` on a computer with the nodes' architecture`,
      });
  }

  async create(name: string, spec: Spec): Promise<void> {
    const object: SoftwareEnvironmentObject = {
      apiVersion: SOFTWARE_ENVIRONMENT_API_VERSION,
      kind: "SoftwareEnvironment",
      metadata: { name },
      spec,
    };
    await this.#call(`create ${name}`, creating(ENVIRONMENTS, object));
  }

  /** Changes the given fields of the spec, and deletes those that are undefined. */
  async change(name: string, fields: Spec): Promise<void> {
    const live = await this.get(name);
    const object = { ...live, spec: { ...live.spec, ...fields } };
    const changed = await this.#call(`change ${name}`, (client) =>
      unlessConflict(client.replace(ENVIRONMENTS, object)),
    );
    if (changed === undefined) await this.change(name, fields);
  }

  remove(name: string): Promise<void> {
    return this.#call(`remove ${name}`, deleting(ENVIRONMENTS, { name }));
  }

  #call<T>(what: string, call: ApiCall<T>): Promise<T> {
    return callApi(this.server, this.#context, what, call);
  }
}
