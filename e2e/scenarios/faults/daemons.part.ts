import { readdir } from "node:fs/promises";
import { join } from "node:path";
import type { ClusterNodeObject } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { CHANGE_FIELD } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { differences, differencesOfNodes } from "../../support/differences.ts";
import type { Parts } from "../../support/machines.ts";
import { allReady, clusterNodes } from "../../support/nodes.ts";
import { MINUTE_MS, timed } from "../../support/scenario.ts";
import {
  changesSince,
  tracesOf,
  tracesOfObjects,
  type MachineTraces,
  type Traces,
} from "../../support/traces.ts";
import { unavailableWorkloads, waitForWorkloads } from "../../support/workloads.ts";

/** Two rounds of each loop, in milliseconds. */
const ROUNDS_MS = 12_000;
/** A mesh that is gone for so long, in milliseconds, is missed by others. */
const MESH_MS = 10_000;
const UNIT_FOLDER = join(import.meta.dirname, "../../../infra/systemd");

/** Objects in which Kubernetes counts the pods that are ready. The metrics APIService exists only while its pod is ready. */
const COUNTS = "(DaemonSet|Deployment|ReplicaSet|Endpoints|EndpointSlice|PodDisruptionBudget|APIService)";

/** The API servers probe metrics-server through the mesh, and record a failed probe in this object. */
const METRICS_PROBE = /^\/APIService \/v1beta1\.metrics\.k8s\.io:/;

/**
 * A ClusterNode that was written, and is as it was, the times of its conditions too. Where node-agent asks SLURM in the second in which that
 * cannot answer, the ClusterNode says so, and then that it is back: an old answer is never passed off as a new one.
 */
const SLURM_WAS_SILENT = /^\/\d+\/metadata\/resourceVersion:/;

/** If node-agent probes slurmctld while it restarts, these conditions turn False and then True again. */
const CONTROLLER_WAS_DOWN =
  /^\/SlurmCluster \/default\/transitions\/(Ready|ControllerAvailable|ConfigApplied):/;

/** Every daemon of Cluster-OS that runs on a machine, and what is another by nature once it has begun anew, besides its own run. */
const DAEMONS: Readonly<Record<string, readonly RegExp[]>> = {
  "cluster-os-bootstrap.service": [
    // It counts its starts, so that no message of an earlier one is believed.
    /state\/protocol\.cbor/,
    // Its access to the API, which lasts for a day.
    /kubernetes\/bootstrap\.kubeconfig/,
  ],
  "cluster-os-node-agent.service": [
    // It leads the copies of SLURM's state again: docs/adr/0023.
    /"action":"take-over"/,
    // The exporter's unit is PartOf this one.
    /units\/cluster-os-node-exporter\.service/,
  ],
  "cluster-os-node-exporter.service": [],
  "cluster-os-balancer.service": [],
  // Its interface is another one, which bootstrap gives addresses and peers again.
  "cluster-os-wireguard.service": [/"changedPart":"mesh"/, /links\/cos0/, SLURM_WAS_SILENT, METRICS_PROBE],
  // systemd binds the one to the other.
  "cluster-os-slurmctld.service": [
    /units\/cluster-os-completions\.socket/,
    SLURM_WAS_SILENT,
    CONTROLLER_WAS_DOWN,
  ],
  "chrony.service": [],
  // What needs it is begun anew by systemd.
  "containerd.service": [/units\/(kubelet|cluster-os-images)\.service/, new RegExp(`^/${COUNTS} `)],
  // It asks each pod anew whether it is ready.
  "kubelet.service": [new RegExp(`^/${COUNTS} `)],
  "munge.service": [SLURM_WAS_SILENT],
  "slurmd.service": [SLURM_WAS_SILENT],
};

const OPERATORS = ["clusternode-operator", "slurm-operator", "workspace-operator"];

/** Those that have most to lose, for a run that has not the time for all. */
export const MOST_DELICATE = [
  "cluster-os-bootstrap.service",
  "cluster-os-node-agent.service",
  "cluster-os-wireguard.service",
];

/** Everything that somebody keeps, as it is. */
interface Kept {
  readonly nodes: readonly ClusterNodeObject[];
  readonly machines: Readonly<Record<string, MachineTraces>>;
  readonly objects: Traces;
}

/**
 * Daemons end and begin anew one after the other, and nothing is changed by it: part of a scenario that has a cluster. All of them, and the
 * operators, unless some are named.
 */
export function describeDaemons(parts: () => Parts, some?: readonly string[]): void {
  const machines = (): readonly Machine[] => [...parts().servers, parts().worker];
  let rest: Kept | undefined;

  // A node is Ready before it has imported their image, and the kubelet retries a missing image with a backoff.
  before("the add-ons are available", async function () {
    this.timeout(10 * MINUTE_MS);
    await waitForWorkloads(8 * MINUTE_MS);
  });

  beforeEach("everything is at rest", async () => {
    if (rest && differencesOfNodes(rest.nodes, await clusterNodes()).length === 0) return;
    await settled();
    rest = await look();
  });

  it("each daemon that runs is begun anew below", async () => {
    const brought = await readdir(UNIT_FOLDER);
    const running = (await Promise.all(machines().map(daemonsOf))).flat();
    const ours = running.filter((unit) => brought.includes(unit) || brought.includes(`${unit}.d`));
    expect([...new Set(ours)]).to.have.members(Object.keys(DAEMONS));
  });

  it("every change that was made to a machine until now can be counted", async () => {
    const changes = (await Promise.all(machines().map((machine) => changesSince(machine, 0)))).flat();
    expect([...new Set(changes.map((change) => change[CHANGE_FIELD]))]).to.have.members([
      ...["mesh", "firewall", "kubernetes", "slurm"],
    ]);
  });

  for (const [unit, byNature] of Object.entries(DAEMONS)) {
    if (some?.includes(unit) === false) continue;
    it(`${unit}: nothing is changed`, async () => {
      const machine = await findRunning(unit);
      const since = Number(await machine.run(["date", "+%s.%N"]));
      const mesh = await meshRoutes(machine);
      const isMeshBack = async (): Promise<boolean> => (await meshRoutes(machine)) === mesh;
      await machine.run(["systemctl", "restart", unit]);
      await timed("its mesh is whole", isMeshBack, MESH_MS);
      await timed("all Ready", () => allReady(machines().length));
      // A node is Ready for as long as its last Lease lasts: node-agent is to renew it before it is killed.
      await delay(ROUNDS_MS / 2);
      const pid = await pidOf(machine, unit);
      await machine.run(["kill", "-KILL", pid]);
      await timed("killed, it runs again", async () => !["0", pid].includes(await pidOf(machine, unit)));
      await timed("its mesh is whole", isMeshBack, MESH_MS);
      await timed("all Ready", () => allReady(machines().length));
      await expectRest(since, [new RegExp(`units/${unit}`), ...byNature]);
    });
  }

  for (const operator of some ? [] : OPERATORS) {
    it(`${operator}: nothing is changed but its pods`, async () => {
      const since = Number(await parts().worker.run(["date", "+%s.%N"]));
      const inNamespace = "--namespace=cluster-os";
      await must(["kubectl", "delete", "pods", inNamespace, `--selector=app.kubernetes.io/name=${operator}`]);
      await must(["kubectl", "rollout", "status", inNamespace, `deployment/${operator}`]);
      await expectRest(since, [new RegExp(`^/(Pod|${COUNTS}) cluster-os/${operator}`)]);
    });
  }

  /** After two rounds of everything: nobody did anything since then, and nothing is another one, but for what is by nature. */
  async function expectRest(since: number, byNature: readonly RegExp[]): Promise<void> {
    await delay(ROUNDS_MS);
    // A pod that became ready later would count as a change in the next test.
    await waitForWorkloads();
    const changes = (await Promise.all(machines().map((one) => changesSince(one, since)))).flat();
    const now = await look();
    const seen = [
      ...changes.map((change) => JSON.stringify(change)),
      ...differencesOfNodes(rest?.nodes ?? [], now.nodes),
      ...differences(rest?.machines, now.machines),
      ...differences(rest?.objects, now.objects),
    ];
    const unexpected = seen.filter((line) => !byNature.some((pattern) => pattern.test(line)));
    const files = Object.values(now.machines).map((machine) => Object.keys(machine.files).length);
    console.log(
      `        (of ${files.reduce((sum, count) => sum + count, 0)} files and ${Object.keys(now.objects).length} objects, ` +
        `of units, links and acts: ${unexpected.length} changed, and ${seen.length - unexpected.length} by nature)`,
    );
    rest = now;
    expect(unexpected).to.deep.equal([]);
  }

  async function look(): Promise<Kept> {
    const traces = machines().map(async (machine) => [machine.name, await tracesOf(machine)] as const);
    return {
      nodes: await clusterNodes(),
      machines: Object.fromEntries(await Promise.all(traces)),
      objects: await tracesOfObjects(),
    };
  }

  /** The machine of SLURM's controller, where most depends on each of them, if the unit runs there. */
  async function findRunning(unit: string): Promise<Machine> {
    const units = new Map<Machine, readonly string[]>();
    for (const machine of machines()) units.set(machine, await daemonsOf(machine));
    const having = machines().filter((machine) => units.get(machine)?.includes(unit));
    const found =
      having.find((machine) => units.get(machine)?.includes("cluster-os-slurmctld.service")) ?? having[0];
    return found ?? expect.fail(`${unit} runs nowhere`);
  }
}

/** What leads to the peers; nothing while there is no mesh interface. */
async function meshRoutes(machine: Machine): Promise<string> {
  return (await machine.exec(["ip", "route", "show", "dev", "cos0"])).stdout;
}

/** Services that run, and not those that did something once. */
async function daemonsOf(machine: Machine): Promise<readonly string[]> {
  const list = ["list-units", "--type=service", "--state=running", "--plain", "--no-legend", "--full"];
  const text = await machine.run(["systemctl", ...list]);
  return text
    .split("\n")
    .flatMap((line) => line.split(" ", 1))
    .filter((unit) => unit !== "");
}

/** The process that systemd watches; "0" while there is none. */
async function pidOf(machine: Machine, unit: string): Promise<string> {
  return (await machine.run(["systemctl", "show", "--property=MainPID", "--value", unit])).trim();
}

/**
 * Waits until nothing changes any more: all is well, clocks too, which takes chrony a minute after a start, SLURM's
 * controller and its copies are of one epoch and every node knows of them, and after two rounds of every loop that is all
 * the same, as is every other object.
 */
async function settled(): Promise<void> {
  let restless: readonly string[] = ["nothing was seen"];
  await timed(
    "all is well, and stays as it is",
    async () => {
      const before = await clusterNodes();
      restless = [...unwell(before), ...(await unavailableWorkloads())];
      if (restless.length > 0) return false;
      const objects = await tracesOfObjects();
      await delay(ROUNDS_MS);
      const after = await clusterNodes();
      restless = [
        ...unwell(after),
        ...differencesOfNodes(before, after),
        ...differences(objects, await tracesOfObjects()),
      ];
      return restless.length === 0;
    },
    4 * MINUTE_MS,
  ).catch((cause: unknown) => {
    throw new Error(`it does not settle: ${restless.join("; ")}`, { cause });
  });
}

/** What is not as it should be. */
function unwell(nodes: readonly ClusterNodeObject[]): readonly string[] {
  const conditions = nodes.flatMap(({ metadata, status }) =>
    status?.conditions === undefined
      ? [`${metadata.name} has no conditions`]
      : status.conditions
          .filter(({ status: is }) => is !== "True")
          .map(({ type, reason, message }) => `${metadata.name} ${type}: ${reason}, ${message}`),
  );
  return [
    ...conditions,
    ...nodes.flatMap(unwellInSlurm),
    ...(isOfOneEpoch(nodes) ? [] : ["SLURM's copies are not all of its controller's epoch"]),
  ];
}

/** A machine that was cut off keeps its conditions until it has heard of the controller's move: they tell less than this. */
function unwellInSlurm({ metadata: { name }, status }: ClusterNodeObject): readonly string[] {
  const { slurmd, view, controller } = status?.slurm ?? {};
  const down = controller?.nodes?.down ?? 0;
  return [
    ...(slurmd?.message === undefined ? [] : [`${name}: ${slurmd.message}`]),
    ...(view ? [] : [`SLURM told ${name} nothing of itself`]),
    ...(down === 0 ? [] : [`SLURM's controller on ${name} counts ${down} nodes as down`]),
  ];
}

/** Whether SLURM's controller runs, and it and its copies are of one epoch. */
function isOfOneEpoch(nodes: readonly ClusterNodeObject[]): boolean {
  const epochs = nodes.flatMap(({ status }) => status?.slurm?.controller?.epoch ?? []);
  const copies = new Map(nodes.map(({ metadata, status }) => [metadata.name, status?.slurm?.controller]));
  const newest = Math.max(...epochs);
  return [...copies.values()].some(
    (controller) =>
      controller?.running === true &&
      controller.epoch === newest &&
      controller.members?.every((member) => copies.get(member)?.replica?.epoch === newest) === true,
  );
}
