import { ClusterGroupSpecSchema, GroupName, type ClusterUserObject } from "@cluster-os/api";
import { nearest } from "@cluster-os/config";
import { delay } from "@cluster-os/std/drivers";
import { parseWords } from "../../arguments.ts";
import { CommandError, UsageError, type Context } from "../../command.ts";
import { printer } from "../../output/printer.ts";
import { requireUser } from "../user/subcommands.ts";
import { GroupApi } from "./api.ts";
import { renderGroups, viewOf, type GroupView } from "./view.ts";

type Subcommand = (args: readonly string[], context: Context) => Promise<void>;

const WAIT_MS = 120_000;
const OUTPUT = { output: { type: "string", short: "o" } } as const;
const CHANGE = { ...OUTPUT, "no-wait": { type: "boolean" } } as const;
const RUNNING = "Open sessions, running jobs and notebook servers keep their groups until they end.";

/** The required words, and then any number of users. */
function withUsers(args: readonly string[], ...required: string[]): { names: string[]; optional: number } {
  return { names: [...required, ...args.map(() => "USER")], optional: args.length };
}

const add: Subcommand = async (args, context) => {
  const { values, positionals } = parseWords(
    args,
    { ...CHANGE, quota: { type: "string" } },
    withUsers(args, "NAME"),
  );
  const print = printer(values.output, context);
  const [name = "", ...names] = positionals;
  const issue = GroupName.safeParse(name).error?.issues.at(-1);
  if (issue) throw new UsageError(issue.message);
  const quota = parseQuota(values.quota ?? "none");
  const api = await GroupApi.open(context);
  if (await api.find(name))
    throw new CommandError(`the group ${name} already exists`, {
      hint: `${context.program} group add-member ${name} USER`,
    });
  const users = await requireUsers(api, names, context);
  await api.create(name, { quota });
  for (const user of users) await api.setMember(name, user, true);
  const group = await (values["no-wait"] ? requireGroup : settle)(api, name, context);
  print(group, `${renderGroups([group])}\n${RUNNING}`);
};

const list: Subcommand = async (args, context) => {
  const print = printer(parseWords(args, OUTPUT).values.output, context);
  const groups = await readGroups(await GroupApi.open(context));
  const none = `There are no groups. Add one with: ${context.program} group add NAME USER...`;
  print(groups, groups.length === 0 ? none : renderGroups(groups));
};

function setMembers(isMember: boolean): Subcommand {
  return async (args, context) => {
    const { values, positionals } = parseWords(args, CHANGE, withUsers(args, "NAME", "USER"));
    const print = printer(values.output, context);
    const [name = "", ...names] = positionals;
    const api = await GroupApi.open(context);
    await requireGroup(api, name, context);
    for (const user of await requireUsers(api, names, context)) await api.setMember(name, user, isMember);
    const group = await (values["no-wait"] ? requireGroup : settle)(api, name, context);
    print(group, `${renderGroups([group])}\n${RUNNING}`);
  };
}

const setQuota: Subcommand = async (args, context) => {
  const { values, positionals } = parseWords(args, CHANGE, { names: ["NAME", "SIZE"] });
  const print = printer(values.output, context);
  const [name = "", size = ""] = positionals;
  const quota = parseQuota(size);
  const api = await GroupApi.open(context);
  await requireGroup(api, name, context);
  await api.setQuota(name, quota);
  const group = await (values["no-wait"] ? requireGroup : settle)(api, name, context);
  print(group, renderGroups([group]));
};

const remove: Subcommand = async (args, context) => {
  const { values, positionals } = parseWords(args, OUTPUT, { names: ["NAME"] });
  const print = printer(values.output, context);
  const [name = ""] = positionals;
  const api = await GroupApi.open(context);
  const group = await requireGroup(api, name, context);
  // First, so that the command can be repeated, and a later group of this name starts without members.
  for (const user of await api.members(name)) await api.setMember(name, user, false);
  await api.remove(name);
  print(
    { ...group, state: "Removed", message: "" },
    `${name} was removed; the GID and the files are kept\n${RUNNING}`,
  );
};

export const SUBCOMMANDS: ReadonlyMap<string, Subcommand> = new Map([
  ["add", add],
  ["list", list],
  ["add-member", setMembers(true)],
  ["remove-member", setMembers(false)],
  ["quota", setQuota],
  ["remove", remove],
]);

function parseQuota(quota: string): string | undefined {
  if (quota === "none") return undefined;
  const issue = ClusterGroupSpecSchema.safeParse({ quota }).error?.issues.at(-1);
  if (issue) throw new UsageError(issue.message);
  return quota;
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
