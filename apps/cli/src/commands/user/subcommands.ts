import {
  ClusterUserSpecSchema,
  clusterUserObject,
  Email,
  jupyterHubUrl,
  LAST_UID,
  UserName,
  userNameOf,
  type ClusterUserObject,
} from "@cluster-os/api";
import { nearest } from "@cluster-os/config";
import { CommandError, UsageError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import type { Context } from "../../cluster/context.ts";
import { command, NO_WAIT, OUTPUT, type Command } from "../../command-line/command.ts";
import { parseWhole } from "../../command-line/parse.ts";
import { UserApi } from "./api.ts";
import { importUsers } from "./import/command.ts";
import { readSshKeys } from "./keys.ts";
import { describeLink, issueLink, issueSetupCode, requireJupyterHub, revokeLink } from "./links.ts";
import { readPasswordHash } from "./password.ts";
import { renderUsers, viewOf, type UserView } from "./view.ts";

const WAIT_MS = 120_000;
const PASSWORD_STDIN = { "--password-stdin": "read the password from standard input" };

const add: Command = command({
  summary: "create a user; a name that was removed gets its old UID and files",
  details: ["With JupyterHub, it prints a one-time link unless you give a password."],
  args: "NAME",
  flags: {
    "--ssh-key FILE...": "the public keys in FILE, in OpenSSH, PuTTY or PEM format",
    "--admin": "allow sudo with the password, and SSH as root with the keys",
    "--full-name TEXT": "the person's name",
    "--email ADDRESS": "the address for logins through OpenID Connect",
    "--uid N": "a UID from 1000 to 59999 (default: an unused one from 10000)",
    "--home-quota SIZE": "the size limit of the shared home, for example 50Gi",
    "--ask-password": "ask for a password",
    ...PASSWORD_STDIN,
    ...NO_WAIT,
    ...OUTPUT,
  },
  example: "ada --ssh-key ada.pub",
  async run({ args: [name], flags, print }, context) {
    const sshKeys = await readSshKeys(flags["ssh-key"] ?? [], context.readFile);
    const spec = ClusterUserSpecSchema.safeParse({
      uid: flags.uid === undefined ? undefined : parseWhole(flags.uid, "--uid", 1000, LAST_UID),
      fullName: flags["full-name"],
      email: flags.email?.toLowerCase(),
      sshKeys: sshKeys.length > 0 ? sshKeys : undefined,
      admin: flags.admin,
      homeQuota: flags["home-quota"],
    });
    const issue = (UserName.safeParse(name).error ?? spec.error)?.issues.at(-1);
    if (issue?.path[0] === "sshKeys") throw new UsageError("a user can have at most 16 SSH keys");
    if (issue || !spec.data) throw new UsageError(issue?.message);
    if (flags["password-stdin"] && flags["ask-password"])
      throw new UsageError("use either --password-stdin or --ask-password");
    const api = await UserApi.open(context);
    if (await api.find(name))
      throw new CommandError(`the user ${name} already exists`, {
        hint: `${context.program} kubectl edit clusteruser ${clusterUserObject(name, {}).metadata.name}`,
      });
    await requireUnusedEmail(api, spec.data.email, name);
    const from = flags["ask-password"] ? "prompt" : flags["password-stdin"] && "stdin";
    const hash = from ? await readPasswordHash(from, context.stdin(), context.stderr) : undefined;
    const hub = hash === undefined ? await api.jupyterHub() : undefined;
    await api.create(clusterUserObject(name, spec.data));
    await api.setPassword(name, hash);
    const user = await settle(api, name, flags["no-wait"] ? undefined : "Ready", context);
    const issued = hub && (await issueLink(api, hub, await requireUser(api, name, context), context));
    const added =
      user.state === "Ready" ? `${name} has an account with UID ${user.uid}` : `${name} was added`;
    print({ ...user, ...issued }, issued ? `${added}\n${await describeLink(name, issued, context)}` : added);
    if (sshKeys.length === 0 && hash === undefined && !issued)
      context.stderr.write(`${name} has no SSH key and no password yet, and cannot log in\n`);
  },
});

const list: Command = command({
  summary: "show all users",
  flags: OUTPUT,
  async run({ print }, context) {
    const users = (await (await UserApi.open(context)).list()).map(viewOf);
    const none = `There are no users. Add one with: ${context.program} user add NAME --ssh-key FILE`;
    print(users, users.length === 0 ? none : renderUsers(users).trimEnd());
  },
});

function setDisabled(isDisabled: boolean, summary: string): Command {
  return command({
    summary,
    args: "NAME",
    flags: { ...NO_WAIT, ...OUTPUT },
    example: "ada",
    async run({ args: [name], flags, print }, context) {
      const api = await UserApi.open(context);
      await api.setDisabled(await requireUser(api, name, context), isDisabled);
      if (isDisabled) await revokeLink(api, name, context);
      const goal = isDisabled ? "Disabled" : "Ready";
      const user = await settle(api, name, flags["no-wait"] ? undefined : goal, context);
      print(user, isDisabled ? `${name} is disabled; open sessions and jobs continue` : `${name} is enabled`);
    },
  });
}

const remove: Command = command({
  summary: "lock the account and delete its keys and password; the files are kept",
  args: "NAME",
  flags: OUTPUT,
  example: "ada",
  async run({ args: [name], print }, context) {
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
  },
});

const passwd: Command = command({
  summary: "ask for a new password",
  args: "NAME",
  flags: { ...PASSWORD_STDIN, "--delete": "delete the password", ...OUTPUT },
  example: "ada",
  async run({ args: [name], flags, print }, context) {
    if (flags.delete && flags["password-stdin"])
      throw new UsageError("use either --password-stdin or --delete");
    const api = await UserApi.open(context);
    const user = await requireUser(api, name, context);
    const from = flags["password-stdin"] ? "stdin" : "prompt";
    const hash = flags.delete ? undefined : await readPasswordHash(from, context.stdin(), context.stderr);
    await revokeLink(api, name, context);
    await api.setPassword(name, hash);
    const done = hash === undefined ? "deleted" : "changed";
    print(viewOf(user), `The password of ${name} was ${done}; the nodes apply it within seconds`);
  },
});

const email: Command = command({
  summary: "set the address for logins through OpenID Connect",
  args: "NAME ADDRESS",
  flags: OUTPUT,
  example: "ada ada@example.org",
  async run({ args: [name, written], print }, context) {
    const { data: address, error } = Email.safeParse(written.toLowerCase());
    if (address === undefined) throw new UsageError(error.issues.at(-1)?.message);
    const api = await UserApi.open(context);
    const user = await requireUser(api, name, context);
    await requireUnusedEmail(api, address, name);
    await api.setEmail(user, address);
    print({ ...viewOf(user), email: address }, `The address of ${name} is ${address}`);
  },
});

const link: Command = command({
  summary: "print a one-time link at which the user sets a password; needs JupyterHub",
  args: "NAME",
  flags: OUTPUT,
  example: "ada",
  async run({ args: [name], print }, context) {
    const api = await UserApi.open(context);
    const user = await requireUser(api, name, context);
    if (user.spec?.disabled === true)
      throw new CommandError(`cannot create a link for ${name}: the user is disabled`, {
        hint: `${context.program} user enable ${name}`,
      });
    const issued = await issueLink(api, await requireJupyterHub(api, context), user, context);
    print({ ...viewOf(user), ...issued }, await describeLink(name, issued, context));
  },
});

const setupCode: Command = command({
  summary: "print a new code that creates the first administrator in the browser",
  flags: OUTPUT,
  async run({ print }, context) {
    const api = await UserApi.open(context);
    const users = await api.list();
    const url = jupyterHubUrl((await requireJupyterHub(api, context)).spec);
    const code = await issueSetupCode(api, users, context);
    print({ url, setupCode: code }, `Open ${url} and create the first administrator with this code: ${code}`);
  },
});

export const SUBCOMMANDS: Readonly<Record<string, Command>> = {
  add,
  import: importUsers,
  list,
  disable: setDisabled(true, "reject new logins; open sessions and jobs continue"),
  enable: setDisabled(false, "allow logins again"),
  remove,
  passwd,
  email,
  link,
  "setup-code": setupCode,
};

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

async function requireUnusedEmail(api: UserApi, address: string | undefined, name: string): Promise<void> {
  if (address === undefined) return;
  const other = (await api.list()).find((user) => user.spec?.email === address && userNameOf(user) !== name);
  if (other) throw new CommandError(`the user ${userNameOf(other)} already has the address ${address}`);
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
