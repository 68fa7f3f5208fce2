import { findCondition } from "@cluster-os/api";
import type { Lab, Machine } from "@cluster-os/lab";
import type { LabNode } from "@cluster-os/lab-cluster";
import { clusterNodes, meshAddressOf, nodeNameOf } from "./nodes.ts";

/** The machines of a cluster that has exactly one worker. */
export interface MachinesByRole {
  readonly servers: readonly Machine[];
  readonly worker: Machine;
}

export type { LabNode };

/** The nodes of a running cluster, in the order of their machines. */
export async function labNodes(lab: Lab): Promise<readonly LabNode[]> {
  const addresses = new Map((await clusterNodes()).map((node) => [node.metadata.name, meshAddressOf(node)]));
  return Promise.all(
    (await lab.machines()).map(async (machine) => {
      const name = await nodeNameOf(machine.number);
      const meshAddress = addresses.get(name);
      if (!meshAddress) throw new Error(`${machine.name} (${name}) has no ClusterNode with a mesh address`);
      return { machine, name, meshAddress };
    }),
  );
}

/** Groups the lab's machines by the role of their node. */
export async function machinesByRole(lab: Lab): Promise<MachinesByRole> {
  const nodes = await clusterNodes();
  const roleOf = new Map(nodes.map(({ metadata, status }) => [metadata.name, status?.roles?.[0]]));
  const machines = await Promise.all(
    (await lab.machines()).map(async (machine) => ({
      machine,
      role: roleOf.get(await nodeNameOf(machine.number)),
    })),
  );
  const having = (role: string) => machines.filter((one) => one.role === role).map(({ machine }) => machine);
  const [worker] = having("worker");
  if (!worker) throw new Error("no machine became a worker");
  return { servers: having("server"), worker };
}

/** The running machine with this node name. */
export async function machineOf(lab: Lab, node: string): Promise<Machine> {
  for (const machine of await lab.machines()) {
    const { exitCode, stdout } = await machine.exec(["hostname"]).catch(() => ({ exitCode: 1, stdout: "" }));
    if (exitCode === 0 && stdout.trim() === node) return machine;
  }
  throw new Error(`no running machine is ${node}`);
}

/** Returns the time of each node's last Ready transition. */
export async function readySince(): Promise<readonly (readonly [string, string | undefined])[]> {
  return (await clusterNodes()).map(({ metadata, status }) => [
    metadata.name,
    findCondition(status?.conditions, "Ready")?.lastTransitionTime,
  ]);
}
