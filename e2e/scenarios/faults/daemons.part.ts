import { readdir } from "node:fs/promises";
import { join } from "node:path";
import type { ClusterNodeObject } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { CHANGE_FIELD } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { differences, differencesOfNodes } from "../../support/differences.ts";
import type { MachinesByRole } from "../../support/machines.ts";
import { allReady, clusterNodes } from "../../support/nodes.ts";
import { MINUTE_MS, timed } from "../../support/scenario.ts";
import {
  changesSince,
  fingerprintsOf,
  objectFingerprints,
  type MachineFingerprints,
  type Fingerprints,
} from "../../support/fingerprints.ts";
import { waitForWorkloads } from "../../support/workloads.ts";
import { SETTLE_MS, waitUntilSettled } from "./settled.ts";

/** Other nodes notice a mesh outage that is longer than this. */
const MESH_RECOVERY_MS = 10_000;
const UNIT_DIRECTORY = join(import.meta.dirname, "../../../infra/systemd");

/** Objects in which Kubernetes counts the pods that are ready. The metrics APIService exists only while its pod is ready. */
const COUNTS = "(DaemonSet|Deployment|ReplicaSet|Endpoints|EndpointSlice|PodDisruptionBudget|APIService)";

/** The API servers probe metrics-server through the mesh, and record a failed probe in this object. */
const METRICS_PROBE = /^\/APIService \/v1beta1\.metrics\.k8s\.io:/;

/** A connection can die with the interface. An API server's HTTP/2 client pings after 30 s, and gives up after 15 s more. */
const DEAD_CONNECTION_MS = 45_000;

/**
 * A ClusterNode that was written but is unchanged, including its conditions' timestamps. If node-agent queries SLURM while that
 * cannot respond, it reports the outage and then the recovery, rather than presenting stale data as current.
 */
const SLURM_WAS_UNRESPONSIVE = /^\/\d+\/metadata\/resourceVersion:/;

/** If node-agent probes slurmctld while it restarts, these conditions turn False and then True again. */
const CONTROLLER_WAS_DOWN =
  /^\/SlurmCluster \/default\/transitions\/(Ready|ControllerAvailable|ConfigApplied):/;

/** node-agent can see a unit between the stop and the start of a restart. systemd merges its request with that start. */
function startRequestFor(unit: string): RegExp {
  return new RegExp(`"action":"start-unit".*"unit":"${unit}"`);
}

/**
 * Every Cluster-OS daemon on a node, with the changes that its restart is expected to cause, apart from its own invocation ID.
 */
const DAEMONS: Readonly<Record<string, readonly RegExp[]>> = {
  "cluster-os-bootstrap.service": [
    // bootstrap counts its starts, so that messages from an earlier run are rejected.
    /state\/protocol\.cbor/,
    // Its API credentials, which are valid for a day.
    /kubernetes\/bootstrap\.kubeconfig/,
  ],
  "cluster-os-node-agent.service": [
    // It takes over the replication of SLURM's state again: docs/adr/0023.
    /"action":"take-over"/,
    // The exporter's unit is PartOf this one.
    /units\/cluster-os-node-exporter\.service/,
  ],
  "cluster-os-node-exporter.service": [],
  "cluster-os-balancer.service": [],
  // The interface is recreated, and bootstrap configures its addresses and peers again.
  "cluster-os-wireguard.service": [
    /"changedPart":"mesh"/,
    /links\/cos0/,
    SLURM_WAS_UNRESPONSIVE,
    METRICS_PROBE,
  ],
  // systemd binds the socket to this service.
  "cluster-os-slurmctld.service": [
    /units\/cluster-os-completions\.socket/,
    // See startRequestFor.
    /"action":"start-controller"/,
    SLURM_WAS_UNRESPONSIVE,
    CONTROLLER_WAS_DOWN,
  ],
  "chrony.service": [],
  // systemd restarts the units that depend on it.
  "containerd.service": [/units\/(kubelet|cluster-os-images)\.service/, new RegExp(`^/${COUNTS} `)],
  // The kubelet probes every pod's readiness again.
  "kubelet.service": [new RegExp(`^/${COUNTS} `)],
  "munge.service": [SLURM_WAS_UNRESPONSIVE],
  "slurmd.service": [SLURM_WAS_UNRESPONSIVE],
};

const OPERATORS = ["clusternode-operator", "slurm-operator", "workspace-operator"];

/** The daemons whose restart is riskiest, for a run that has no time for all. */
export const CRITICAL_DAEMONS = [
  "cluster-os-bootstrap.service",
  "cluster-os-node-agent.service",
  "cluster-os-wireguard.service",
];

/** The state of the ClusterNodes, the hosts and all other API objects at one time. */
interface Snapshot {
  readonly nodes: readonly ClusterNodeObject[];
  readonly machines: Readonly<Record<string, MachineFingerprints>>;
  readonly objects: Fingerprints;
}

/**
 * Adds tests that restart each daemon of a running cluster, and expect no changes. Covers all daemons and operators, or just the
 * units in `only`.
 */
export function describeDaemons(byRole: () => MachinesByRole, only?: readonly string[]): void {
  const machines = (): readonly Machine[] => [...byRole().servers, byRole().worker];
  let baseline: Snapshot | undefined;

  // A node is Ready before it has imported their image, and the kubelet retries a missing image with a backoff.
  before("the add-ons are available", async function () {
    this.timeout(10 * MINUTE_MS);
    await waitForWorkloads(8 * MINUTE_MS);
  });

  beforeEach("the cluster has settled", async () => {
    if (baseline && differencesOfNodes(baseline.nodes, await clusterNodes()).length === 0) return;
    await waitUntilSettled();
    baseline = await takeSnapshot();
  });

  it("the tests below cover every running daemon", async () => {
    const shipped = await readdir(UNIT_DIRECTORY);
    const running = (await Promise.all(machines().map(daemonsOf))).flat();
    const ours = running.filter((unit) => shipped.includes(unit) || shipped.includes(`${unit}.d`));
    expect([...new Set(ours)]).to.have.members(Object.keys(DAEMONS));
  });

  it("every component logs its changes to a node", async () => {
    const changes = (await Promise.all(machines().map((machine) => changesSince(machine, 0)))).flat();
    expect([...new Set(changes.map((change) => change[CHANGE_FIELD]))]).to.have.members([
      ...["mesh", "firewall", "kubernetes", "slurm"],
    ]);
  });

  for (const [unit, expected] of Object.entries(DAEMONS)) {
    if (only?.includes(unit) === false) continue;
    it(`${unit}: a restart changes nothing`, async () => {
      const machine = await findRunning(unit);
      const since = Number(await machine.run(["date", "+%s.%N"]));
      const mesh = await meshRoutes(machine);
      const isMeshBack = async (): Promise<boolean> => (await meshRoutes(machine)) === mesh;
      await machine.run(["systemctl", "restart", unit]);
      await timed("its mesh is restored", isMeshBack, MESH_RECOVERY_MS);
      await timed("all Ready", () => allReady(machines().length));
      // A node stays Ready until its Lease expires. Let node-agent renew it before the kill.
      await delay(SETTLE_MS / 2);
      const pid = await pidOf(machine, unit);
      await machine.run(["kill", "-KILL", pid]);
      await timed(
        "it runs again after SIGKILL",
        async () => !["0", pid].includes(await pidOf(machine, unit)),
      );
      await timed("its mesh is restored", isMeshBack, MESH_RECOVERY_MS);
      await timed("all Ready", () => allReady(machines().length));
      // Otherwise the next test would see the failed probe.
      if (expected.includes(METRICS_PROBE)) await delay(DEAD_CONNECTION_MS);
      await expectNoChanges(since, [new RegExp(`units/${unit}`), startRequestFor(unit), ...expected]);
    });
  }

  for (const operator of only ? [] : OPERATORS) {
    it(`${operator}: a restart changes only its pods`, async () => {
      const since = Number(await byRole().worker.run(["date", "+%s.%N"]));
      const inNamespace = "--namespace=cluster-os";
      await must(["kubectl", "delete", "pods", inNamespace, `--selector=app.kubernetes.io/name=${operator}`]);
      await must(["kubectl", "rollout", "status", inNamespace, `deployment/${operator}`]);
      await expectNoChanges(since, [new RegExp(`^/(Pod|${COUNTS}) cluster-os/${operator}`)]);
    });
  }

  /**
   * Waits for the triggered passes, and then expects no logged change and no changed fingerprint except those in `expected`.
   */
  async function expectNoChanges(since: number, expected: readonly RegExp[]): Promise<void> {
    await delay(SETTLE_MS);
    // A pod that became ready later would count as a change in the next test.
    await waitForWorkloads();
    const changes = (await Promise.all(machines().map((one) => changesSince(one, since)))).flat();
    const now = await takeSnapshot();
    const seen = [
      ...changes.map((change) => JSON.stringify(change)),
      ...differencesOfNodes(baseline?.nodes ?? [], now.nodes),
      ...differences(baseline?.machines, now.machines),
      ...differences(baseline?.objects, now.objects),
    ];
    const unexpected = seen.filter((line) => !expected.some((pattern) => pattern.test(line)));
    const files = Object.values(now.machines).map((machine) => Object.keys(machine.files).length);
    console.log(
      `        (of ${files.reduce((sum, count) => sum + count, 0)} files and ${Object.keys(now.objects).length} objects, ` +
        `plus units, links and actions: ${unexpected.length} changed, and ${seen.length - unexpected.length} as expected)`,
    );
    baseline = now;
    expect(unexpected).to.deep.equal([]);
  }

  async function takeSnapshot(): Promise<Snapshot> {
    const fingerprints = machines().map(
      async (machine) => [machine.name, await fingerprintsOf(machine)] as const,
    );
    return {
      nodes: await clusterNodes(),
      machines: Object.fromEntries(await Promise.all(fingerprints)),
      objects: await objectFingerprints(),
    };
  }

  /** Returns a machine that runs the unit. Prefers SLURM's controller, where the most depends on each daemon. */
  async function findRunning(unit: string): Promise<Machine> {
    const units = new Map<Machine, readonly string[]>();
    for (const machine of machines()) units.set(machine, await daemonsOf(machine));
    const having = machines().filter((machine) => units.get(machine)?.includes(unit));
    const found =
      having.find((machine) => units.get(machine)?.includes("cluster-os-slurmctld.service")) ?? having[0];
    return found ?? expect.fail(`${unit} runs nowhere`);
  }
}

/** Returns the routes to the peers, which are empty while the mesh interface does not exist. */
async function meshRoutes(machine: Machine): Promise<string> {
  return (await machine.exec(["ip", "route", "show", "dev", "cos0"])).stdout;
}

/** Lists the running services, which excludes finished oneshot units. */
async function daemonsOf(machine: Machine): Promise<readonly string[]> {
  const list = ["list-units", "--type=service", "--state=running", "--plain", "--no-legend", "--full"];
  const text = await machine.run(["systemctl", ...list]);
  return text
    .split("\n")
    .flatMap((line) => line.split(" ", 1))
    .filter((unit) => unit !== "");
}

/** Returns the unit's main PID, or "0" if it has none. */
async function pidOf(machine: Machine, unit: string): Promise<string> {
  return (await machine.run(["systemctl", "show", "--property=MainPID", "--value", unit])).trim();
}
