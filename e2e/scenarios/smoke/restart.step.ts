import { agentLeaseName, NAMESPACE } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { CHANGE_FIELD } from "@cluster-os/std";
import { expect } from "chai";
import { kubectlJson } from "../../support/cluster-os.ts";
import { readySince } from "../../support/machines.ts";
import { allReady } from "../../support/nodes.ts";
import { repeatAfterOutage } from "../../support/outages.ts";
import { waitForValue, timed } from "../../support/scenario.ts";
import { isFailoverReady } from "../../support/slurm-state.ts";
import { slurmCluster, slurmctld } from "../../support/slurm.ts";
import { changesSince, fingerprintsOf } from "../../support/fingerprints.ts";
import { statusOf } from "../../support/health.ts";
import type { SmokeCluster } from "./cluster.ts";

/** The units that bootstrap and node-agent manage. */
const MANAGED =
  /^(containerd|kubelet|k3s|k3s-agent|munge|slurmd|cluster-os-(balancer|slurmctld|wireguard))\.service$/;

/** Spans more than the Lease of SLURM's controller, which would have moved by then. */
const RENEWALS = 3;

export function restart(cluster: SmokeCluster): void {
  it("restarting bootstrap and node-agent on SLURM's controller changes nothing", () =>
    // An outage of the API changes the Ready conditions and can move the controller, whatever the restart does.
    repeatAfterOutage(cluster.lab, () => expectHarmlessRestart(cluster)));
}

async function expectHarmlessRestart(cluster: SmokeCluster): Promise<void> {
  await timed("SLURM is ready for a failover", isFailoverReady);
  await timed("all Ready", () => allReady(cluster.size));
  const { machine, name, before } = await waitForValue("a running slurmctld", async () => {
    const node = cluster.node((await slurmCluster()).status?.activeController?.node);
    return { ...node, before: await observe(node.machine) };
  });
  expect(Object.keys(before.units)).to.include("slurmd.service");
  expect(before.units).to.have.any.keys("kubelet.service", "k3s.service", "k3s-agent.service");
  const since = Number(await machine.run(["date", "+%s.%N"]));

  await machine.run(["systemctl", "restart", "cluster-os-bootstrap"]);
  await timed("bootstrap is back", async () => {
    const { members, kubernetes } = await statusOf(machine);
    return members.alive === cluster.size && kubernetes.state === "ready";
  });
  await machine.run(["systemctl", "restart", "cluster-os-node-agent"]);
  const renewals = new Set<string>();
  await timed("node-agent renews its Lease", async () => renewals.add(await renewedAt(name)).size > RENEWALS);

  expect(await observe(machine)).to.deep.equal(before);
  // A new node-agent takes over the replication of SLURM's state, and logs that as a change.
  const changes = (await changesSince(machine, since)).filter((change) => change[CHANGE_FIELD] !== "slurm");
  expect(changes).to.deep.equal([]);
}

async function observe(machine: Machine) {
  const { units, links } = await fingerprintsOf(machine);
  return {
    units: Object.fromEntries(Object.entries(units).filter(([unit]) => MANAGED.test(unit))),
    links,
    slurmctld: await slurmctld(machine.number),
    epoch: (await slurmCluster()).status?.activeController?.epoch,
    readySince: await readySince(),
  };
}

async function renewedAt(node: string): Promise<string> {
  const get = ["get", "lease", agentLeaseName(node), `--namespace=${NAMESPACE}`];
  return (await kubectlJson<{ readonly spec: { readonly renewTime: string } }>(...get)).spec.renewTime;
}
