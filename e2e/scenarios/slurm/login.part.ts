import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs, must } from "../../support/cluster-os.ts";
import { clusterNodes, meshAddressOf } from "../../support/nodes.ts";
import { timed } from "../../support/scenario.ts";
import { onMachine, USER } from "../../support/slurm.ts";

const KEY = "/root/key-of-a-user";

/** Users in the spec have a home on each node, and the same SLURM cluster from all of them. */
export function describeLogin(lab: Lab, from: () => Machine): void {
  it("a declared user logs in to any node with a key from the spec, and runs jobs from there", async () => {
    const { number } = from();
    await onMachine(number, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", KEY);
    const users = [{ name: USER, uid: 2000, sshKeys: [await onMachine(number, "cat", `${KEY}.pub`)] }];
    const patch = JSON.stringify({ spec: { users } });
    await must(["kubectl", "patch", "slurmcluster", "default", "--type=merge", `--patch=${patch}`]);
    const machines = await lab.machines();
    for (const machine of machines) {
      await machine.run(["ssh-keygen", "-A"]);
      await machine.run(["systemctl", "start", "ssh"]);
    }
    const options = ["BatchMode=yes", "StrictHostKeyChecking=accept-new"].flatMap((one) => ["-o", one]);
    for (const address of (await clusterNodes()).map(meshAddressOf)) {
      const ssh = ["shell", `m${number}`, "--", "ssh", "-i", KEY, ...options, `${USER}@${address}`];
      await timed(`a login at ${address}`, async () => (await clusterOs([...ssh, "true"])).exitCode === 0);
      const hosts = await must([...ssh, "srun", "--chdir=/tmp", `--nodes=${machines.length}`, "hostname"]);
      expect(new Set(hosts.trim().split("\n")).size).to.equal(machines.length);
      const job = (await must([...ssh, "sbatch", "--parsable", "--hold", "--wrap=true"])).trim();
      expect(await must([...ssh, "squeue", "--noheader", "--me", "--format=%A"])).to.equal(`${job}\n`);
      await must([...ssh, "scancel", job]);
      await must([...ssh, "sinfo"]);
    }
    const asRoot = await clusterOs([
      ...["shell", `m${number}`, "--", "ssh", "-i", KEY, ...options],
      ...[`root@${meshAddressOf((await clusterNodes())[0]!)}`, "true"],
    ]);
    expect(asRoot.exitCode, "the key does not work for root").to.equal(255);
  });
}
