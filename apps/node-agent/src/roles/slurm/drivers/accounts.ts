import { chmod, cp, rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { readFileIfExists } from "@cluster-os/std/drivers";
import { ACCOUNTS_GROUP, type Account, type AccountAction, type AccountsObserved } from "../accounts.ts";
import { readSshKeys, writeSshKeys } from "./files.ts";

const HOMES = "/home";
/** In the last field of an account's comment, which only root changes: we made it, or began to. */
const MARK = "cluster-os";
const TIMEOUT_MS = 30_000;

/** The accounts and groups of this machine. */
export async function readAccounts(): Promise<AccountsObserved> {
  const [passwd = [], group = [], shadow = []] = await Promise.all(
    ["/etc/passwd", "/etc/group", "/etc/shadow"].map(readTable),
  );
  const [, , , members = ""] = group.find(([name]) => name === ACCOUNTS_GROUP) ?? [];
  const ours = new Set(members.split(","));
  const expiries = new Map(shadow.map(([name = "", , , , , , , expires = ""]) => [name, expires]));
  const accounts = passwd.map(async ([name = "", , uid, , comment = ""]): Promise<Account> => {
    const [fullName = "", , , , mark] = comment.split(",");
    const isOurs = ours.has(name) || (mark === MARK && ("half" as const));
    const expires = expiries.get(name) ?? "";
    return {
      name,
      uid: Number(uid),
      fullName,
      isOurs,
      isLocked: expires !== "" && Number(expires) <= 1,
      sshKeys: isOurs === true ? await readSshKeys(name) : [],
      hasHome: isOurs === true && (await isThere(join(HOMES, name))),
    };
  });
  return {
    accounts: await Promise.all(accounts),
    groups: group.map(([name = "", , gid]) => ({ name, gid: Number(gid) })),
  };
}

/** By the programs that Debian makes accounts with. Names were checked by the schema, and are no options. */
export async function actAccount(action: AccountAction): Promise<void> {
  const { name } = action;
  switch (action.kind) {
    case "add-account": {
      const uid = String(action.uid);
      // Forced: one that is there already is as good. That it is this one, and not another's, was looked at.
      await run("groupadd", "--force", "--system", ACCOUNTS_GROUP);
      await run("groupadd", "--force", "--gid", uid, "--", name);
      const person = ["--comment", commentOf(action.fullName), "--shell", "/bin/bash", "--no-create-home"];
      return run("useradd", "--uid", uid, "--gid", uid, "--groups", ACCOUNTS_GROUP, ...person, "--", name);
    }
    case "remove-half-account":
      return run("userdel", "--", name);
    case "make-home":
      return makeHome(name, action.uid);
    case "rename-person":
      return run("usermod", "--comment", commentOf(action.fullName), "--", name);
    case "set-ssh-keys":
      return writeSshKeys(name, action.sshKeys);
    case "unlock-account":
      return run("usermod", "--expiredate", "", "--", name);
    case "lock-account":
      await writeSshKeys(name, []);
      return run("usermod", "--expiredate", "1", "--", name);
    default:
      action satisfies never;
  }
}

/** Whole or not at all: what is there under its name is never looked at again. */
async function makeHome(name: string, uid: number): Promise<void> {
  const home = join(HOMES, name);
  if (await isThere(home)) return;
  const draft = join(HOMES, `.${name}.new`);
  await rm(draft, { recursive: true, force: true });
  await cp("/etc/skel", draft, { recursive: true });
  await chmod(draft, 0o700);
  await run("chown", "--recursive", "--no-dereference", `${uid}:${uid}`, "--", draft);
  await rename(draft, home);
}

function commentOf(fullName: string): string {
  return `${fullName},,,,${MARK}`;
}

async function run(program: string, ...args: readonly string[]): Promise<void> {
  await execa(program, args, { timeout: TIMEOUT_MS });
}

function isThere(path: string): Promise<boolean> {
  return stat(path).then(
    () => true,
    () => false,
  );
}

async function readTable(path: string): Promise<readonly (readonly string[])[]> {
  const text = (await readFileIfExists(path))?.toString("utf8") ?? "";
  return text
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => line.split(":"));
}
