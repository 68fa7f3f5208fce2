import type { NodeStatus } from "@cluster-os/api";
import { LocalApiClient } from "@cluster-os/api/drivers";
import type { Lab, Machine } from "@cluster-os/lab";
import { isReady, type ClusterNodeObject } from "./nodes.ts";
import { kubectlOn } from "./local-kubectl.ts";
import { MINUTE_MS, timed } from "./scenario.ts";

/** A machine, and the status that its bootstrap reports. */
export interface MachineStatus {
  readonly machine: Machine;
  readonly status: NodeStatus;
}

/** Returns the status that a machine's bootstrap reports, which does not need the Kubernetes API. */
export async function statusOf(machine: Machine): Promise<NodeStatus> {
  const socketPath = await machine.localApi();
  return new LocalApiClient({ socketPath, patience: machine.slowness }).status();
}

/** Returns the status of every running machine. Throws if one does not respond. */
export async function statuses(lab: Lab): Promise<readonly MachineStatus[]> {
  const machines = await lab.machines();
  const seen = machines.map(async (machine) =>
    (await machine.status()).isRunning ? [{ machine, status: await statusOf(machine) }] : [],
  );
  return (await Promise.all(seen)).flat();
}

/** Groups the running machines by their current role. */
export async function rolesOf(
  lab: Lab,
): Promise<{ readonly servers: readonly Machine[]; readonly workers: readonly Machine[] }> {
  const seen = await statuses(lab);
  const having = (role: string) =>
    seen.filter(({ status }) => status.role === role).map(({ machine }) => machine);
  return { servers: having("server"), workers: having("worker") };
}

/** The machine on which etcd's leader runs. */
export async function etcdLeader(lab: Lab): Promise<Machine> {
  return find(lab, (status, seen) =>
    seen.some(({ status: { controlPlane } }) => controlPlane.leader === status.name),
  );
}

/** The machine whose bootstrap is the autopilot leader. */
export async function autopilotLeader(lab: Lab): Promise<Machine> {
  return find(lab, ({ controlPlane }) => controlPlane.autopilot?.isLeader === true);
}

async function find(
  lab: Lab,
  matches: (status: NodeStatus, all: readonly MachineStatus[]) => boolean,
): Promise<Machine> {
  const seen = await statuses(lab);
  const found = seen.find(({ status }) => matches(status, seen));
  if (!found) throw new Error("there is no leader");
  return found.machine;
}

/** Whether this server reports three healthy voters, none with this name, and no learners. */
export async function haveVotersWithout(server: Machine | undefined, name: string): Promise<boolean> {
  const { voters = [], learners } = server ? (await statusOf(server)).controlPlane : {};
  const areHealthy = voters.every((voter) => voter.healthy && voter.name !== name);
  return voters.length === 3 && areHealthy && learners?.length === 0;
}

/**
 * Returns the first reason why the cluster is unhealthy, or undefined. Queries each machine before the API, because the API does
 * not yet show that a node was briefly down.
 */
export async function findProblem(lab: Lab): Promise<string | undefined> {
  const machines = (await lab.machines()).length;
  const seen = await statuses(lab);
  if (seen.length !== machines) return `${machines - seen.length} machines are off`;
  for (const { machine, status } of seen) {
    const problem = problemOn(status, machines);
    if (problem !== undefined) return `${machine.name}: ${problem}`;
  }
  const server = seen.find(({ status }) => status.controlPlane.autopilot !== undefined);
  const output = await kubectlOn(server?.machine, ["get", "clusternodes", "--output=json"]);
  if (output === undefined) return "the API does not respond";
  const { items } = JSON.parse(output) as { readonly items: readonly ClusterNodeObject[] };
  const unready = items.filter((node) => !isReady(node)).map(({ metadata }) => metadata.name);
  return items.length === machines && unready.length === 0
    ? undefined
    : `${items.length} ClusterNodes, not Ready: ${unready.join(", ")}`;
}

function problemOn(status: NodeStatus, machines: number): string | undefined {
  const { role, members, kubernetes, controlPlane } = status;
  if (members.alive !== machines) return `sees ${members.alive} of ${machines} members alive`;
  if (kubernetes.state !== "ready") return `Kubernetes is ${kubernetes.state}`;
  const { voters, learners, autopilot } = controlPlane;
  if (role === "worker") return undefined;
  if (!autopilot) return "autopilot has not run yet";
  const unhealthy = voters.filter(({ healthy }) => !healthy).map(({ name }) => name);
  if (voters.length !== autopilot.wanted || unhealthy.length > 0 || learners.length > 0)
    return `${voters.length} voters of ${autopilot.wanted}, unhealthy: ${unhealthy.join(", ")}, learners: ${learners.length}`;
  return autopilot.action === "nothing" ? undefined : `autopilot's next action is "${autopilot.action}"`;
}

/** Waits until the cluster is healthy, and prints how long that took. */
export async function waitUntilHealthy(lab: Lab, timeoutMs = 4 * MINUTE_MS): Promise<void> {
  let problem: string | undefined = "no node responded";
  const isHealthy = async (): Promise<boolean> => {
    problem = await findProblem(lab).catch((error: unknown) => String(error));
    return problem === undefined;
  };
  await timed("the cluster is healthy", isHealthy, timeoutMs).catch((cause: unknown) => {
    throw new Error(`the cluster did not become healthy: ${problem}`, { cause });
  });
}
