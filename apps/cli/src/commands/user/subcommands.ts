import {
  ClusterUserSpecSchema,
  clusterUserObject,
  jupyterHubUrl,
  LAST_UID,
  UserName,
  userNameOf,
  type ClusterUserObject,
} from "@cluster-os/api";
import { nearest } from "@cluster-os/config";
import { delay } from "@cluster-os/std/drivers";
import { parseWhole, parseWords } from "../../arguments.ts";
import { CommandError, UsageError, type Context } from "../../command.ts";
import { printer } from "../../output/printer.ts";
import { UserApi } from "./api.ts";
import { importUsers } from "./import/command.ts";
import { readSshKeys } from "./keys.ts";
import { describeLink, issueLink, issueSetupCode, requireJupyterHub, revokeLink } from "./links.ts";
import { readPasswordHash, type Input } from "./password.ts";
import { renderUsers, viewOf, type UserView } from "./view.ts";

type Subcommand = (
  args: readonly string[],
  context: Context & { readonly stdin: () => Input },
) => Promise<void>;

const WAIT_MS = 120_000;
const NAME = { names: ["NAME"] };
const FLAG = { type: "boolean" } as const;
const TEXT = { type: "string" } as const;
const OUTPUT = { output: { type: "string", short: "o" } } as const;

const add: Subcommand = async (args, context) => {
  const { values, positionals } = parseWords(
    args,
    {
      ...OUTPUT,
      "ssh-key": { type: "string", multiple: true },
      "full-name": TEXT,
      "home-quota": TEXT,
      uid: TEXT,
      admin: FLAG,
      "password-stdin": FLAG,
      "ask-password": FLAG,
      "no-wait": FLAG,
    },
    NAME,
  );
  const print = printer(values.output, context);
  const [name = ""] = positionals;
  const sshKeys = await readSshKeys(values["ssh-key"] ?? [], context.readFile);
  const spec = ClusterUserSpecSchema.safeParse({
    uid: values.uid === undefined ? undefined : parseWhole(values.uid, "--uid", 1000, LAST_UID),
    fullName: values["full-name"],
    sshKeys: sshKeys.length > 0 ? sshKeys : undefined,
    admin: values.admin,
    homeQuota: values["home-quota"],
  });
  const issue = (UserName.safeParse(name).error ?? spec.error)?.issues.at(-1);
  if (issue?.path[0] === "sshKeys") throw new UsageError("a user can have at most 16 SSH keys");
  if (issue || !spec.data) throw new UsageError(issue?.message);
  if (values["password-stdin"] && values["ask-password"])
    throw new UsageError("use either --password-stdin or --ask-password");
  const api = await UserApi.open(context);
  if (await api.find(name))
    throw new CommandError(`the user ${name} already exists`, {
      hint: `${context.program} kubectl edit clusteruser ${clusterUserObject(name, {}).metadata.name}`,
    });
  const from = values["ask-password"] ? "prompt" : values["password-stdin"] && "stdin";
  const hash = from ? await readPasswordHash(from, context.stdin(), context.stderr) : undefined;
  const hub = hash === undefined ? await api.jupyterHub() : undefined;
  await api.create(clusterUserObject(name, spec.data));
  await api.setPassword(name, hash);
  const user = await settle(api, name, values["no-wait"] ? undefined : "Ready", context);
  const issued = hub && (await issueLink(api, hub, await requireUser(api, name, context), context));
  const added = user.state === "Ready" ? `${name} has an account with UID ${user.uid}` : `${name} was added`;
  print({ ...user, ...issued }, issued ? `${added}\n${await describeLink(name, issued, context)}` : added);
  if (sshKeys.length === 0 && hash === undefined && !issued)
    context.stderr.write(`${name} has no SSH key and no password yet, and cannot log in\n`);
};

const list: Subcommand = async (args, context) => {
  const print = printer(parseWords(args, OUTPUT).values.output, context);
  const users = (await (await UserApi.open(context)).list()).map(viewOf);
  const none = `There are no users. Add one with: ${context.program} user add NAME --ssh-key FILE`;
  print(users, users.length === 0 ? none : renderUsers(users).trimEnd());
};

function setDisabled(isDisabled: boolean): Subcommand {
  return async (args, context) => {
    const { values, positionals } = parseWords(args, { ...OUTPUT, "no-wait": FLAG }, NAME);
    const print = printer(values.output, context);
    const [name = ""] = positionals;
    const api = await UserApi.open(context);
    await api.setDisabled(await requireUser(api, name, context), isDisabled);
    if (isDisabled) await revokeLink(api, name, context);
    const goal = isDisabled ? "Disabled" : "Ready";
    const user = await settle(api, name, values["no-wait"] ? undefined : goal, context);
    print(user, isDisabled ? `${name} is disabled; open sessions and jobs continue` : `${name} is enabled`);
  };
}

const remove: Subcommand = async (args, context) => {
  const { values, positionals } = parseWords(args, OUTPUT, NAME);
  const print = printer(values.output, context);
  const [name = ""] = positionals;
  const api = await UserApi.open(context);
  if (await api.isInSlurmCluster(name))
    throw new CommandError(`cannot remove ${name}: the user is listed in spec.users of the SlurmCluster`, {
      hint: `remove the entry with \`${context.program} kubectl edit slurmcluster default\``,
    });
  const user = await requireUser(api, name, context);
  await api.remove(user);
  await api.setPassword(name, undefined);
  await revokeLink(api, name, context);
  print(
    { ...viewOf(user), state: "Removed", message: "" },
    `${name} was removed; the UID and the files are kept`,
  );
};

const passwd: Subcommand = async (args, context) => {
  const { values, positionals } = parseWords(args, { ...OUTPUT, "password-stdin": FLAG, delete: FLAG }, NAME);
  const print = printer(values.output, context);
  const [name = ""] = positionals;
  if (values.delete && values["password-stdin"])
    throw new UsageError("use either --password-stdin or --delete");
  const api = await UserApi.open(context);
  const user = await requireUser(api, name, context);
  const from = values["password-stdin"] ? "stdin" : "prompt";
  const hash = values.delete ? undefined : await readPasswordHash(from, context.stdin(), context.stderr);
  await revokeLink(api, name, context);
  await api.setPassword(name, hash);
  const done = hash === undefined ? "deleted" : "changed";
  print(viewOf(user), `The password of ${name} was ${done}; the nodes apply it within seconds`);
};

const link: Subcommand = async (args, context) => {
  const { values, positionals } = parseWords(args, OUTPUT, NAME);
  const print = printer(values.output, context);
  const [name = ""] = positionals;
  const api = await UserApi.open(context);
  const user = await requireUser(api, name, context);
  if (user.spec?.disabled === true)
    throw new CommandError(`cannot create a link for ${name}: the user is disabled`, {
      hint: `${context.program} user enable ${name}`,
    });
  const issued = await issueLink(api, await requireJupyterHub(api, context), user, context);
  print({ ...viewOf(user), ...issued }, await describeLink(name, issued, context));
};

const setupCode: Subcommand = async (args, context) => {
  const print = printer(parseWords(args, OUTPUT).values.output, context);
  const api = await UserApi.open(context);
  const users = await api.list();
  const url = jupyterHubUrl((await requireJupyterHub(api, context)).spec);
  const code = await issueSetupCode(api, users, context);
  print({ url, setupCode: code }, `Open ${url} and create the first administrator with this code: ${code}`);
};

export const SUBCOMMANDS: ReadonlyMap<string, Subcommand> = new Map([
  ["add", add],
  ["import", importUsers],
  ["list", list],
  ["disable", setDisabled(true)],
  ["enable", setDisabled(false)],
  ["remove", remove],
  ["passwd", passwd],
  ["link", link],
  ["setup-code", setupCode],
]);

export async function requireUser(
  api: UserApi,
  name: string,
  { program }: Context,
): Promise<ClusterUserObject> {
  const user = await api.find(name);
  if (user) return user;
  const meant = nearest(name, (await api.list()).map(userNameOf));
  throw new CommandError(`there is no user ${name}${meant === undefined ? "" : `; did you mean ${meant}?`}`, {
    hint: `${program} user list`,
  });
}

/** Waits until the user's state is `goal`. Without a goal, returns the user as it is. */
async function settle(
  api: UserApi,
  name: string,
  goal: string | undefined,
  context: Context,
): Promise<UserView> {
  const { clock, pollMs, program } = context;
  const end = clock.now() + WAIT_MS;
  for (;;) {
    const user = viewOf(await requireUser(api, name, context));
    if (goal === undefined || user.state === goal) return user;
    if (user.state !== "Pending" || clock.now() >= end)
      throw new CommandError(
        `the change to ${name} is saved, but not applied on every node: ${user.message}`,
        {
          hint: `${program} user list`,
        },
      );
    await delay(pollMs);
  }
}
