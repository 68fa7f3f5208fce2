import {
  ClusterGroup,
  clusterGroupObject,
  ClusterUser,
  gidConflict,
  MAX_USER_GROUPS,
  NAMESPACE,
  parseUidLedger,
  UID_LEDGER_CONFIG_MAP,
  UID_LEDGER_KEY,
  userNameOf,
  type ClusterGroupObject,
  type ClusterGroupSpec,
  type ClusterUserObject,
} from "@cluster-os/api";
import { unlessConflict } from "@cluster-os/kube/error";
import { resourceOfDefinition, RESOURCES } from "@cluster-os/kube/resource";
import { CommandError } from "@cluster-os/std";
import { callApi, type ApiCall } from "../../cluster/api-call.ts";
import { creating, deleting } from "../../cluster/api-objects.ts";
import type { Context } from "../../cluster/context.ts";
import type { Host } from "../../cluster/hosts.ts";
import { waitForServer } from "../../cluster/kubectl.ts";
import { findSite } from "../../cluster/site.ts";
import { UserApi } from "../user/api.ts";

const GROUPS = resourceOfDefinition<ClusterGroupObject>(ClusterGroup);
const USERS = resourceOfDefinition<ClusterUserObject>(ClusterUser);

/** The groups in the Kubernetes API. */
export class GroupApi {
  readonly users: UserApi;
  readonly #server: Host;
  readonly #context: Context;

  constructor(server: Host, context: Context) {
    this.users = new UserApi(server, context);
    this.#server = server;
    this.#context = context;
  }

  static async open(context: Context): Promise<GroupApi> {
    return new GroupApi(await waitForServer((await findSite(context)).hosts, context), context);
  }

  async list(): Promise<readonly ClusterGroupObject[]> {
    return (await this.#call("list the groups", (client) => client.list(GROUPS))).items;
  }

  async find(name: string): Promise<ClusterGroupObject | undefined> {
    return (await this.list()).find(({ metadata }) => metadata.name === name);
  }

  async create(name: string, spec: ClusterGroupSpec = {}): Promise<void> {
    const ledger = await this.#call("read the names in use", (client) =>
      client.find(RESOURCES.configMap, { name: UID_LEDGER_CONFIG_MAP, namespace: NAMESPACE }),
    );
    const former = parseUidLedger(ledger?.data?.[UID_LEDGER_KEY] ?? "");
    if (former.some((user) => user.name === name) || (await this.users.find(name)))
      throw new CommandError(
        `cannot add the group ${name}: a user has or had this name; choose another name`,
      );
    const conflict = spec.gid === undefined ? undefined : gidConflict(former, name, spec.gid);
    if (conflict !== undefined) throw new CommandError(`cannot add the group ${name}: ${conflict}`);
    await this.#call(`add the group ${name}`, creating(GROUPS, clusterGroupObject(name, spec)));
  }

  async setQuota(name: string, quota: string | undefined): Promise<void> {
    const patch = { spec: { quota: quota ?? null } };
    await this.#call(`change the group ${name}`, (client) => client.patch(GROUPS, { name }, patch));
  }

  remove(name: string): Promise<void> {
    return this.#call(`remove the group ${name}`, deleting(GROUPS, { name }));
  }

  /** The users whose spec lists the group, whether or not it exists. */
  async members(group: string): Promise<readonly ClusterUserObject[]> {
    return (await this.users.list()).filter(({ spec }) => spec?.groups?.includes(group));
  }

  async setMember(group: string, user: ClusterUserObject, isMember: boolean): Promise<void> {
    const what = `change the groups of ${userNameOf(user)}`;
    const { metadata, spec } = await this.#call(what, (client) => client.get(USERS, user.metadata));
    const present = spec?.groups ?? [];
    if (present.includes(group) === isMember) return;
    const groups = isMember ? [...present, group] : present.filter((name) => name !== group);
    if (groups.length > MAX_USER_GROUPS)
      throw new CommandError(`cannot ${what}: a user can be in ${MAX_USER_GROUPS} groups; leave one first`);
    const patch = {
      metadata: { resourceVersion: metadata.resourceVersion },
      spec: { groups: groups.length > 0 ? groups : null },
    };
    const written = await this.#call(what, (client) => unlessConflict(client.patch(USERS, metadata, patch)));
    if (written === undefined) await this.setMember(group, user, isMember);
  }

  #call<T>(what: string, call: ApiCall<T>): Promise<T> {
    return callApi(this.#server, this.#context, what, call);
  }
}
