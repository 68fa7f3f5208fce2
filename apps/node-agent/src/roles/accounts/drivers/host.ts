import { mkdir } from "node:fs/promises";
import { dirname } from "node:path";
import {
  HOME_SWITCH_FILE,
  parseSecretJson,
  SHARED_HOME_FILE,
  StoredAccountList,
  storedAccountList,
} from "@cluster-os/api";
import { directoryChanged, fileChanged, systemUnits } from "@cluster-os/host";
import { anyOf } from "@cluster-os/reconcile";
import type { Timeouts } from "@cluster-os/std";
import { readFileIfExists, writeFileIfChanged } from "@cluster-os/std/drivers";
import type { AccountsHost } from "../role.ts";
import { changeAccount, readAccounts } from "./accounts.ts";
import { changeGroup } from "./groups.ts";
import { sshKeysChanged, writeRootKeys } from "./ssh-keys.ts";

const SAVED_LIST_FILE = "/var/lib/cluster-os-accounts/accounts.json";
/** Written by the homes unit. */
const LOCAL_FILES_RECORD = "/var/lib/cluster-os-accounts/has-local-files";
const HOMES_UNIT = "cluster-os-homes.service";
const TIMEOUT_MS = 30_000;

export function systemHost(timeouts: Timeouts): AccountsHost {
  const timeoutMs = timeouts.ms(TIMEOUT_MS);
  return {
    changed: anyOf(
      directoryChanged("/etc", (name) => ["passwd", "group", "shadow"].includes(name)),
      sshKeysChanged,
      fileChanged(HOME_SWITCH_FILE),
      fileChanged(SHARED_HOME_FILE),
    ),
    observe: readAccounts,
    execute: (action) => changeAccount(action, timeoutMs),
    changeGroup: (action) => changeGroup(action, timeoutMs),
    writeRootKeys,
    async createHomes(signal) {
      if (await exists(SHARED_HOME_FILE)) return true;
      if (await exists(HOME_SWITCH_FILE)) return false;
      await systemUnits.command("restart", HOMES_UNIT, { timeoutMs, signal });
      return !(await exists(HOME_SWITCH_FILE));
    },
    hasLocalFiles: () => exists(LOCAL_FILES_RECORD),
    async loadList() {
      const content = await readFileIfExists(SAVED_LIST_FILE);
      const list = parseSecretJson(StoredAccountList, content?.toString("base64"));
      if (content && !list)
        throw new Error(`${SAVED_LIST_FILE} is damaged; it is replaced as soon as workspace-operator runs`);
      return list;
    },
    async saveList(list) {
      await mkdir(dirname(SAVED_LIST_FILE), { recursive: true, mode: 0o700 });
      await writeFileIfChanged(SAVED_LIST_FILE, JSON.stringify(storedAccountList(list)), { mode: 0o600 });
    },
  };
}

async function exists(path: string): Promise<boolean> {
  return (await readFileIfExists(path)) !== undefined;
}
