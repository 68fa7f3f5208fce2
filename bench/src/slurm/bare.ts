import type { Machine } from "@cluster-os/lab";

/** The systemd unit that runs slurmctld without Cluster-OS. */
const BARE_UNIT = "bench-slurmctld.service";
export const AGENT_UNIT = "cluster-os-node-agent.service";
export const MANAGED_UNIT = "cluster-os-slurmctld.service";

/** Without this binary, node-agent assumes that SLURM is not installed. It then ignores SLURM but keeps doing everything else. */
const FENCER = "/usr/lib/cluster-os/bin/fencer";

/** slurmctld must have the hostname in its configuration, which every node resolves to the controller. */
const AS_SLURMCTL = [
  "hostname slurmctl",
  "exec setpriv --reuid=slurm --regid=slurm --clear-groups /usr/sbin/slurmctld -D -f /var/lib/slurm/controller/slurm.conf",
].join(" && ");

/** Restarts slurmctld with its usual settings, machine and state, but without replication or the fencing lease. */
export async function startBareController(machines: readonly Machine[], controller: Machine): Promise<void> {
  for (const machine of machines) {
    await machine.run(["mv", FENCER, `${FENCER}.away`]);
    await machine.run(["systemctl", "restart", AGENT_UNIT]);
  }
  await controller.run(["systemctl", "stop", MANAGED_UNIT]);
  const properties = ["LimitNOFILE=65536", "LimitMEMLOCK=infinity", "TasksMax=infinity"];
  await controller.run([
    "systemd-run",
    `--unit=${BARE_UNIT}`,
    ...properties.map((property) => `--property=${property}`),
    "--property=EnvironmentFile=-/var/lib/cluster-os/slurmctld.env",
    ...["--", "unshare", "--uts", "sh", "-c", AS_SLURMCTL],
  ]);
}
