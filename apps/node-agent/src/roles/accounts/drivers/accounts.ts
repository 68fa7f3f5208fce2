import { readFile } from "node:fs/promises";
import { runProgram } from "@cluster-os/host";
import {
  ACCOUNTS_GROUP,
  ADMINS_GROUP,
  type Account,
  type AccountAction,
  type ObservedAccounts,
} from "../plan.ts";
import { readManagedGroups } from "./groups.ts";
import { readSshKeys, writeSshKeys } from "./ssh-keys.ts";

/** In the last field of an account's comment, which only root can change. It identifies a half-created account. */
const MARK = "cluster-os";

export async function readAccounts(): Promise<ObservedAccounts> {
  const [passwd = [], groups = [], shadow = []] = await Promise.all(
    ["/etc/passwd", "/etc/group", "/etc/shadow"].map(readTable),
  );
  const membersOf = (group: string): ReadonlySet<string> =>
    new Set(groups.find(([name]) => name === group)?.[3]?.split(","));
  const [managed, admins] = [membersOf(ACCOUNTS_GROUP), membersOf(ADMINS_GROUP)];
  const shadows = new Map(shadow.map((fields) => [fields[0], fields]));
  const accounts: Account[] = [];
  // One file at a time: the slurmctld fencing deadline needs the same thread pool.
  for (const [name = "", , uid, , comment = ""] of passwd) {
    const [fullName = "", , , , mark] = comment.split(",");
    const [, hash = "", , , , , , expires = ""] = shadows.get(name) ?? [];
    const isManaged = managed.has(name) || (mark === MARK && "half");
    accounts.push({
      name,
      uid: Number(uid),
      fullName,
      isManaged,
      isLocked: expires !== "" && Number(expires) <= 1,
      isAdmin: admins.has(name),
      sshKeys: isManaged === true ? await readSshKeys(name) : [],
      passwordHash: /^\$2[aby]\$/.test(hash) ? hash : undefined,
    });
  }
  const managedGroups = await readManagedGroups();
  return {
    accounts,
    groups: groups.map(([name = "", , gid = "", members]) => ({
      name,
      gid: Number(gid),
      members: members ? members.split(",") : [],
      isManaged: managedGroups.has(`${name}:${gid}`),
    })),
  };
}

/** Changes an account with the programs of the package passwd. None of these calls touches a home directory. */
export async function changeAccount(action: AccountAction, timeoutMs: number): Promise<void> {
  const { name } = action;
  const run = async (program: string, ...args: readonly string[]): Promise<void> => {
    await runProgram(program, args, { timeoutMs });
  };
  switch (action.kind) {
    case "add-account": {
      const uid = String(action.uid);
      // --force accepts an existing group. The plan has checked that its name and GID match.
      await run("groupadd", "--force", "--system", ACCOUNTS_GROUP);
      await run("groupadd", "--force", "--gid", uid, "--", name);
      const settings = ["--comment", commentOf(action.fullName), "--shell", "/bin/bash", "--no-create-home"];
      return run("useradd", "--uid", uid, "--gid", uid, "--groups", ACCOUNTS_GROUP, ...settings, "--", name);
    }
    case "remove-half-account":
      return run("userdel", "--", name);
    case "set-full-name":
      return run("usermod", "--comment", commentOf(action.fullName), "--", name);
    case "set-ssh-keys":
      return writeSshKeys(name, action.sshKeys);
    case "set-password":
      await runProgram("chpasswd", ["--encrypted"], {
        timeoutMs,
        input: `${name}:${action.passwordHash ?? "!"}\n`,
      });
      return;
    case "grant-admin":
      await run("groupadd", "--force", "--system", ADMINS_GROUP);
      return run("usermod", "--append", "--groups", ADMINS_GROUP, "--", name);
    case "revoke-admin":
      return run("usermod", "--remove", "--groups", ADMINS_GROUP, "--", name);
    case "unlock-account":
      return run("usermod", "--expiredate", "", "--", name);
    case "lock-account":
      return run("usermod", "--expiredate", "1", "--", name);
    default:
      action satisfies never;
  }
}

function commentOf(fullName: string): string {
  return `${fullName},,,,${MARK}`;
}

async function readTable(path: string): Promise<readonly (readonly string[])[]> {
  const lines = (await readFile(path, "utf8")).split("\n");
  return lines.filter((line) => line !== "").map((line) => line.split(":"));
}
