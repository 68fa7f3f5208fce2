/** Makes accounts by Debian's own programs, from states that a power cut leaves, and prints what was done each time. As root, on a machine that may be spoilt. */
import { execaSync } from "execa";
import type { SlurmUser } from "@cluster-os/api";
import { actAccount, readAccounts } from "../../../src/roles/slurm/drivers/accounts.ts";
import { planAccounts } from "../../../src/roles/slurm/accounts.ts";

const ada: SlurmUser = {
  name: "ada",
  uid: 2000,
  fullName: "Ada Lovelace",
  sshKeys: ["ssh-ed25519 AAAA ada"],
};
const docker: SlurmUser = { name: "docker", uid: 2001 };

/** What a machine is like before: shell commands. */
const STATES = {
  "a group without its user": "groupadd --system docker; groupadd --gid 2000 ada",
  // useradd has written /etc/passwd, and neither /etc/shadow nor /etc/group.
  "half an account": "sed -i /^ada:/d /etc/shadow; sed -i '/^cluster-os-users:/s/ada//' /etc/group",
  "no home directory": "rm -r /home/ada",
  "nothing missing": "true",
} as const;

const seen: Record<string, unknown> = {};
for (const [state, commands] of Object.entries(STATES)) {
  execaSync("sh", ["-c", commands]);
  const { actions, problems } = planAccounts(await readAccounts(), [ada, docker]);
  for (const action of actions) await actAccount(action);
  const after = planAccounts(await readAccounts(), [ada, docker]).actions.length;
  const id = execaSync("id", ["ada"]).stdout;
  const home = execaSync("stat", ["--format=%a %U:%G", "/home/ada", "/home/ada/.profile"]).stdout.split("\n");
  seen[state] = { did: actions.map(({ kind }) => kind), problems, after, id, home };
}
console.log(JSON.stringify(seen));
