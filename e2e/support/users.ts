import { randomBytes } from "node:crypto";
import type { ExecResult, Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { must } from "./cluster-os.ts";
import type { LabNode } from "./machines.ts";
import { eventually, timed } from "./scenario.ts";
import { withController } from "./slurm.ts";

/** A name that no earlier run on a kept lab has used. */
export function uniqueName(prefix: string): string {
  return `${prefix}${randomBytes(3).toString("hex")}`;
}

/** The path, on this host, of the laptop's private SSH key. It is created on first use. */
export async function laptopKey(lab: Lab): Promise<string> {
  const script = '[ -e key ] || ssh-keygen -q -t ed25519 -N "" -C laptop -f key; echo "$PWD/key"';
  return (await lab.laptop().run(["sh", "-ec", script])).trim();
}

/** Adds a user with the laptop's key, and waits until the home exists on each of `machines`. */
export async function addUser(
  lab: Lab,
  name: string,
  machines: readonly Machine[],
  ...flags: readonly string[]
): Promise<void> {
  await must(["user", "add", name, "--ssh-key", `${await laptopKey(lab)}.pub`, ...flags]);
  for (const machine of machines) {
    const hasHome = async () => (await runAs(machine, name, `test -O /home/${name}`)).exitCode === 0;
    await timed(`the home of ${name} on ${machine.name}`, hasHome);
  }
}

/** Runs a shell script as a user, in that user's home. */
export function runAs(machine: Machine, user: string, script: string): Promise<ExecResult> {
  return machine.exec(["runuser", "--login", user, "--command", script]);
}

/** Logs in from the laptop to the machine's LAN address, and returns the output of a script that has to succeed. */
export async function ssh(lab: Lab, user: string, machine: Machine, script: string): Promise<string> {
  return lab.laptop().run([...(await sshCommand(lab, user, machine)), script]);
}

/** The laptop's command for that login, without the script. */
export async function sshCommand(
  lab: Lab,
  user: string,
  machine: Machine,
  ...flags: readonly string[]
): Promise<string[]> {
  const address = (await machine.lanAddress()) ?? expect.fail(`${machine.name} has no LAN address`);
  const options = [
    "BatchMode=yes",
    `ConnectTimeout=${20 * machine.slowness}`,
    "IdentitiesOnly=yes",
    "StrictHostKeyChecking=accept-new",
    "UserKnownHostsFile=known_hosts",
  ].flatMap((option) => ["-o", option]);
  const key = await laptopKey(lab);
  return ["ssh", "-F", "none", "-i", key, ...options, ...flags, `${user}@${address}`];
}

/** A new user logs in to `login` and submits a job from a new directory, which runs on `compute`. Returns its output file. */
export async function expectJobFromNewDirectory(
  lab: Lab,
  login: LabNode,
  compute: LabNode,
): Promise<{ readonly path: string; readonly text: string }> {
  const user = uniqueName("grace");
  await addUser(lab, user, [login.machine, compute.machine]);
  const submit = `sbatch --parsable --nodelist=${compute.name} --wrap='cat input; hostname'`;
  const script = `mkdir -p project && cd project && echo hello >input && ${submit}`;
  const job = (await withController(() => ssh(lab, user, login.machine, script))).trim();
  const output = { path: `/home/${user}/project/slurm-${job}.out`, text: `hello\n${compute.name}\n` };
  await eventually("the output, where the job was submitted", async () => {
    expect(await ssh(lab, user, login.machine, `cat project/slurm-${job}.out`)).to.equal(output.text);
  });
  return output;
}
