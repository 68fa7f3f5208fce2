import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { nodeNameOf } from "../../support/nodes.ts";
import { timed } from "../../support/scenario.ts";
import { onMachine, slurmctld } from "../../support/slurm.ts";

const LABEL = "topology.kubernetes.io/rack";

/** Puts one node on one switch and the rest on another. `controller` runs slurmctld, and all nodes must be idle. */
export async function testTopology(
  lab: Lab,
  { controller, nodes }: { readonly controller: Machine; readonly nodes: number },
): Promise<void> {
  const before = await slurmctld(controller.number);
  const names = await Promise.all((await lab.machines()).map(({ number }) => nodeNameOf(number)));
  const label = async (rackOf: (at: number) => string | null): Promise<void> => {
    for (const [at, name] of names.entries())
      await patch(`clusternode/${name}`, { labels: { [LABEL]: rackOf(at) } });
  };
  const switches = async (): Promise<string> =>
    (await controller.exec(["scontrol", "show", "topology"])).stdout;
  await label((at) => (at === 0 ? "r1" : "r2"));
  await patch("slurmcluster/default", { topology: { label: LABEL } });
  await timed("slurmctld has the topology", async () => {
    const lines = (await switches()).split("\n").filter((line) => line.includes("Level=0"));
    return lines.length === 2 && names.every((name) => lines.some((line) => nodesOf(line).includes(name)));
  });
  const hostsOf = async (count: number, ...options: readonly string[]): Promise<ReadonlySet<string>> =>
    new Set(
      (await onMachine(controller.number, "srun", `--nodes=${count}`, ...options, "hostname")).split("\n"),
    );
  expect(await hostsOf(nodes), "a job over both switches").to.have.property("size", nodes);
  expect([...(await hostsOf(nodes - 1, "--switches=1"))].toSorted(), "at one switch").to.deep.equal(
    names.slice(1).toSorted(),
  );
  await patch("slurmcluster/default", { topology: null });
  await label(() => null);
  await timed("the topology is removed", async () => !(await switches()).includes("Level=0"));
  expect(await hostsOf(nodes)).to.have.property("size", nodes);
  expect(await slurmctld(controller.number), "slurmctld").to.equal(before);
}

/**
 * Returns the node list of a `scontrol show topology` line. SLURM abbreviates only names that differ in a trailing number, and
 * ClusterNode names are random.
 */
function nodesOf(line: string): string {
  return /Nodes=(\S+)/.exec(line)?.[1] ?? "";
}

async function patch(object: string, spec: object): Promise<void> {
  await must(["kubectl", "patch", object, "--type=merge", "--patch", JSON.stringify({ spec })]);
}
