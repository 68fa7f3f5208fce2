/** The key files that /etc/ssh/sshd_config.d/60-cluster-os-users.conf names. Only root can write them. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { directoryChanged, fileChanged } from "@cluster-os/host";
import { anyOf, type Trigger } from "@cluster-os/reconcile";
import { readFileIfExists, writeFileIfChanged } from "@cluster-os/std/drivers";

const USER_KEYS_DIRECTORY = "/etc/ssh/authorized_keys.d";
const ROOT_KEYS_FILE = "/etc/ssh/cluster-os-admin-keys";

export const sshKeysChanged: Trigger = anyOf(
  directoryChanged(USER_KEYS_DIRECTORY),
  fileChanged(ROOT_KEYS_FILE),
);

export async function readSshKeys(user: string): Promise<readonly string[]> {
  const text = (await readFileIfExists(join(USER_KEYS_DIRECTORY, user)))?.toString("utf8") ?? "";
  return text.split("\n").filter((line) => line !== "");
}

export async function writeSshKeys(user: string, keys: readonly string[]): Promise<void> {
  const path = join(USER_KEYS_DIRECTORY, user);
  await (keys.length === 0 ? rm(path, { force: true }) : writeKeys(path, keys));
}

/** The file exists even without keys, because sshd logs an error if it is missing. */
export function writeRootKeys(keys: readonly string[]): Promise<void> {
  return writeKeys(ROOT_KEYS_FILE, keys);
}

async function writeKeys(path: string, keys: readonly string[]): Promise<void> {
  // The default temporary file of ada would be the key file of ada.new. No login name has a "+".
  await writeFileIfChanged(path, keys.map((key) => `${key}\n`).join(""), { mode: 0o644, writer: "+" });
}
