/** Changes accounts with Debian's programs and prints what was observed. It runs as root in a throwaway sandbox. */
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { HOME_SWITCH_FILE, SHARED_HOME_FILE } from "@cluster-os/api";
import { Timeouts } from "@cluster-os/std";
import { execaSync } from "execa";
import type { DesiredAccount } from "../../src/roles/accounts/desired.ts";
import { systemHost } from "../../src/roles/accounts/drivers/host.ts";
import { planAccounts, rootKeysOf } from "../../src/roles/accounts/plan.ts";
import { HASH, PASSWORD } from "./support.ts";

const INFRA = resolve(import.meta.dirname, "../../../../infra");
const sh = (script: string) => execaSync("sh", ["-ec", script], { env: { INFRA, PASSWORD } }).stdout;
const succeeds = (script: string) => sh(`if (${script}) >/dev/null 2>&1; then echo yes; fi`) === "yes";
const host = systemHost(new Timeouts(4));

sh(`ssh-keygen -q -t ed25519 -N '' -C ada -f /run/key; ssh-keygen -A; mkdir -p /run/sshd
  cp -r "$INFRA/deb/cluster-os/root/etc/ssh" "$INFRA/deb/cluster-os/root/etc/sudoers.d" /etc/
  chmod 440 /etc/sudoers.d/cluster-os
  /usr/sbin/sshd -o ListenAddress=127.0.0.1`);
const ada = {
  name: "ada",
  uid: 2000,
  fullName: "Ada Lovelace",
  sshKeys: [readFileSync("/run/key.pub", "utf8").trim()],
};

async function apply(users: readonly DesiredAccount[]) {
  const { actions, problems } = planAccounts(await host.observe(), users);
  for (const action of actions) await host.execute(action);
  await host.writeRootKeys(rootKeysOf(users));
  sh('"$INFRA/systemd/libexec/create-homes"');
  const left = planAccounts(await host.observe(), users).actions.length;
  return { did: actions.map(({ kind }) => kind), problems: problems.map(({ message }) => message), left };
}

const seen: Record<string, unknown> = {};
for (const [state, commands] of Object.entries({
  "a group without its user": "groupadd --system docker; groupadd --gid 2000 ada",
  // useradd has written /etc/passwd, but neither /etc/shadow nor /etc/group.
  "half an account": "sed -i /^ada:/d /etc/shadow; sed -i '/^cluster-os-users:/s/ada//' /etc/group",
  "no home directory": "rm -r /home/ada",
  "nothing missing": "true",
})) {
  sh(commands);
  const result = await apply([ada, { name: "docker", uid: 2001 }]);
  const home = sh("stat --format='%a %U:%G' /home/ada /home/ada/.profile").split("\n");
  seen[state] = { ...result, id: sh("id ada"), home };
}

const ssh = "ssh -i /run/key -o BatchMode=yes -o StrictHostKeyChecking=no";
const asAda = "setpriv --reuid=ada --regid=ada --init-groups";
const admin = { ...ada, admin: true, passwordHash: HASH };
for (const [state, user] of Object.entries({
  user: { ...ada, passwordHash: HASH },
  "administrator without a password": { ...ada, admin: true },
  administrator: admin,
  disabled: { ...admin, disabled: true },
  "enabled again": admin,
})) {
  const { left } = await apply([user]);
  const checks = {
    ssh: `${ssh} ada@127.0.0.1 true`,
    "ssh as root": `${ssh} root@127.0.0.1 true`,
    "sudo with the password": `echo "$PASSWORD" | ${asAda} sudo --stdin true`,
    "sudo without it": `${asAda} sudo --non-interactive true`,
    "has-login": '"$INFRA/systemd/libexec/has-login"',
  };
  seen[state] = {
    left,
    works: Object.entries(checks).flatMap(([name, script]) => (succeeds(script) ? name : [])),
  };
}

seen["homes after the switch"] = [SHARED_HOME_FILE, HOME_SWITCH_FILE].map((file) =>
  sh(
    `rm -rf /home/ada; install -D /dev/null ${file}; "$INFRA/systemd/libexec/create-homes"; rm ${file}; ls -A /home`,
  ),
);

// Writing the keys of ada must not touch those of ada.new.
await apply([
  { ...admin, name: "ada.new", uid: 2900 },
  { ...ada, sshKeys: [`${ada.sshKeys.join()} edited`] },
]);
seen["a name with a dot"] = sh(
  `echo "$PASSWORD" | ${ssh} ada.new@127.0.0.1 'stat -c %U:%G .; sudo --stdin id -un'`,
);
console.log(JSON.stringify(seen));
