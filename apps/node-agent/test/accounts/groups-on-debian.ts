/** Runs the role with Debian's programs and prints the groups after each list. It runs as root in a throwaway sandbox. */
import { encodeSecretJson, storedAccountList, USER_ACCOUNTS_KEY } from "@cluster-os/api";
import type { Secret } from "@cluster-os/kube";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { systemClock } from "@cluster-os/std/drivers";
import { execaSync } from "execa";
import { systemHost } from "../../src/roles/accounts/drivers/host.ts";
import { AccountsRole } from "../../src/roles/accounts/role.ts";
import { SlurmMembership } from "../../src/roles/accounts/slurm-membership.ts";
import { NEVER } from "../triggers.ts";

const sh = (script: string) => execaSync("sh", ["-ec", script]).stdout;
const absent = { changed: NEVER, hasSynced: true, isDenied: false, value: undefined };
const secret = { ...absent, value: undefined as Secret | undefined };
const role = new AccountsRole({
  secret,
  slurmCluster: absent,
  membership: new SlurmMembership({ watchConfig: () => absent, nodeName: async () => "self" }),
  host: { ...systemHost(new Timeouts(4)), createHomes: async () => true },
  clock: systemClock,
  logger: silentLogger,
});

/** The IDs follow from the order. */
async function apply(groups: readonly string[], users: Readonly<Record<string, string[]>>) {
  const list = storedAccountList({
    version: 1,
    revision: 1,
    accounts: Object.entries(users).map(([name, own], at) => ({
      name,
      uid: 10_000 + at,
      groups: own,
      revision: 1,
    })),
    groups: groups.map((name, at) => ({ name, gid: 20_000 + at, revision: 1 })),
  });
  const data = { [USER_ACCOUNTS_KEY]: encodeSecretJson(list) };
  secret.value = { apiVersion: "v1", kind: "Secret", metadata: { name: "accounts" }, data };
  await role.reconcile(new AbortController().signal);
  return { ...role.status()?.accounts, lines: sh("getent group lab docker; getent gshadow lab").split("\n") };
}

sh("groupadd --gid 20001 docker; useradd --uid 3000 local");
const seen = {
  added: await apply(["lab", "docker"], { "ada.l": ["lab", "docker"], bob: ["lab"], local: ["lab"] }),
  left: await apply(["lab"], { "ada.l": ["lab"] }),
  deleted: await apply([], { "ada.l": [], bob: [] }),
  renamed: await apply([], { "ada.l": [], bob: [], lab: [] }),
};
export type Seen = typeof seen;
console.log(JSON.stringify(seen));
