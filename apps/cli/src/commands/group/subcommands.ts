import { ClusterGroupSpecSchema, GroupName, LAST_UID, type ClusterUserObject } from "@cluster-os/api";
import { nearest } from "@cluster-os/config";
import { CommandError, UsageError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import type { Context } from "../../cluster/context.ts";
import { command, NO_WAIT, OUTPUT, type Command } from "../../command-line/command.ts";
import { requireUser } from "../user/subcommands.ts";
import { GroupApi } from "./api.ts";
import { renderGroups, viewOf, type GroupView } from "./view.ts";

const WAIT_MS = 120_000;
const RUNNING = "Open sessions, running jobs and notebook servers keep their groups until they end.";

const add: Command = command({
  summary: "create a group; a name that was removed gets its old GID and files",
  args: "NAME [USER...]",
  flags: {
    "--quota SIZE": "the size limit of the folder",
    "--gid GID": "the GID, for example to match an NFS server's (default: an unused one)",
    ...NO_WAIT,
    ...OUTPUT,
  },
  example: "genomics ada --quota 100Gi",
  async run({ args: [name, ...names], flags, print }, context) {
    const issue = GroupName.safeParse(name).error?.issues.at(-1);
    if (issue) throw new UsageError(issue.message);
    const quota = parseQuota(flags.quota ?? "none");
    const gid = flags.gid === undefined ? undefined : parseGid(flags.gid);
    const api = await GroupApi.open(context);
    if (await api.find(name))
      throw new CommandError(`the group ${name} already exists`, {
        hint: `${context.program} group add-member ${name} USER`,
      });
    const users = await requireUsers(api, names, context);
    await api.create(name, { quota, gid });
    for (const user of users) await api.setMember(name, user, true);
    const group = await (flags["no-wait"] ? requireGroup : settle)(api, name, context);
    print(group, `${renderGroups([group])}\n${RUNNING}`);
  },
});

const list: Command = command({
  summary: "show all groups",
  flags: OUTPUT,
  async run({ print }, context) {
    const groups = await readGroups(await GroupApi.open(context));
    const none = `There are no groups. Add one with: ${context.program} group add NAME USER...`;
    print(groups, groups.length === 0 ? none : renderGroups(groups));
  },
});

function setMembers(isMember: boolean, summary: string): Command {
  return command({
    summary,
    args: "NAME USER...",
    flags: { ...NO_WAIT, ...OUTPUT },
    example: "genomics ada",
    async run({ args: [name, ...names], flags, print }, context) {
      const api = await GroupApi.open(context);
      await requireGroup(api, name, context);
      for (const user of await requireUsers(api, names, context)) await api.setMember(name, user, isMember);
      const group = await (flags["no-wait"] ? requireGroup : settle)(api, name, context);
      print(group, `${renderGroups([group])}\n${RUNNING}`);
    },
  });
}

const setQuota: Command = command({
  summary: "limit the folder's size, or lift the limit with none",
  args: "NAME SIZE",
  flags: { ...NO_WAIT, ...OUTPUT },
  example: "genomics 500Gi",
  async run({ args: [name, size], flags, print }, context) {
    const quota = parseQuota(size);
    const api = await GroupApi.open(context);
    await requireGroup(api, name, context);
    await api.setQuota(name, quota);
    const group = await (flags["no-wait"] ? requireGroup : settle)(api, name, context);
    print(group, renderGroups([group]));
  },
});

const remove: Command = command({
  summary: "remove the group and its memberships; the files are kept",
  args: "NAME",
  flags: OUTPUT,
  example: "genomics",
  async run({ args: [name], print }, context) {
    const api = await GroupApi.open(context);
    const group = await requireGroup(api, name, context);
    // First, so that the command can be repeated, and a later group of this name starts without members.
    for (const user of await api.members(name)) await api.setMember(name, user, false);
    await api.remove(name);
    print(
      { ...group, state: "Removed", message: "" },
      `${name} was removed; the GID and the files are kept\n${RUNNING}`,
    );
  },
});

export const SUBCOMMANDS: Readonly<Record<string, Command>> = {
  add,
  list,
  "add-member": setMembers(true, "add members"),
  "remove-member": setMembers(false, "remove members; their files stay in the folder"),
  quota: setQuota,
  remove,
};

function parseQuota(quota: string): string | undefined {
  if (quota === "none") return undefined;
  const issue = ClusterGroupSpecSchema.safeParse({ quota }).error?.issues.at(-1);
  if (issue) throw new UsageError(issue.message);
  return quota;
}

function parseGid(text: string): number {
  const gid = Number(text);
  if (/^\d+$/.test(text) && ClusterGroupSpecSchema.safeParse({ gid }).success) return gid;
  throw new UsageError(`--gid must be a number from 1000 to ${LAST_UID}`);
}

async function requireUsers(
  api: GroupApi,
  names: readonly string[],
  context: Context,
): Promise<readonly ClusterUserObject[]> {
  const users: ClusterUserObject[] = [];
  for (const name of names) users.push(await requireUser(api.users, name, context));
  return users;
}

async function readGroups(api: GroupApi): Promise<readonly GroupView[]> {
  const users = await api.users.list();
  return (await api.list()).map((group) => viewOf(group, users));
}

async function requireGroup(api: GroupApi, name: string, { program }: Context): Promise<GroupView> {
  const groups = new Map((await readGroups(api)).map((group) => [group.name, group]));
  const group = groups.get(name);
  if (group) return group;
  const meant = nearest(name, [...groups.keys()]);
  throw new CommandError(
    `there is no group ${name}${meant === undefined ? "" : `; did you mean ${meant}?`}`,
    {
      hint: `${program} group list`,
    },
  );
}

/** Waits until the group is ready. */
async function settle(api: GroupApi, name: string, context: Context): Promise<GroupView> {
  const { clock, pollMs, program } = context;
  const end = clock.now() + WAIT_MS;
  for (;;) {
    const group = await requireGroup(api, name, context);
    if (group.state === "Ready") return group;
    if (group.state !== "Pending" || clock.now() >= end)
      throw new CommandError(`the change to ${name} is saved, but not fully applied: ${group.message}`, {
        hint: `${program} group list`,
      });
    await delay(pollMs);
  }
}
