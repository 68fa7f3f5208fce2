import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { kubectl, must } from "./cluster-os.ts";
import type { LabNode } from "./machines.ts";
import { eventually, MINUTE_MS } from "./scenario.ts";
import { withController } from "./slurm.ts";

export async function totalMib(machine: Machine): Promise<number> {
  return Math.floor(
    Number(/MemTotal:\s+(\d+)/.exec(await machine.run(["cat", "/proc/meminfo"]))?.[1]) / 1024,
  );
}

/** The memory that SLURM has for the node's jobs and loans. */
export async function poolMib({ name, machine }: LabNode): Promise<number> {
  const sinfo = ["sinfo", "--noheader", `--nodes=${name}`, "--format=%m"];
  return Number.parseInt(await withController(() => machine.run(sinfo)));
}

/** A size that fits into the node's pool once, but not twice. A guest reserves so much that 60% of its memory would not fit. */
export async function largeShareMib(node: LabNode): Promise<number> {
  return Math.floor(Math.min(0.6 * (await totalMib(node.machine)), 0.8 * (await poolMib(node))));
}

/** Creates a sleeping pod that the scheduler may place only on `node`. */
export async function createPod(
  name: string,
  node: LabNode,
  memoryMib: number,
  spec: object = {},
): Promise<void> {
  const resources = { requests: { memory: `${memoryMib}Mi` } };
  const pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name },
    spec: {
      nodeSelector: { "kubernetes.io/hostname": node.name },
      terminationGracePeriodSeconds: 1,
      tolerations: [{ operator: "Exists", effect: "NoExecute" }],
      containers: [{ name: "probe", image: "registry.local/cluster-os/probe:1", args: ["sleep"], resources }],
      ...spec,
    },
  };
  await must(["kubectl", "apply", "--filename=-"], { input: JSON.stringify(pod) });
}

export function podPhase(name: string): Promise<string> {
  return kubectl("get", "pod", name, "--output=jsonpath={.status.phase}");
}

export function waitForPod(name: string): Promise<void> {
  return eventually(
    `the pod ${name} runs`,
    async () => expect(await podPhase(name)).to.equal("Running"),
    2 * MINUTE_MS,
  );
}

/** The node's loans, one line each in a format of squeue. */
export async function loansOn({ name, machine }: LabNode, format: string): Promise<string> {
  return (
    await machine.run(["squeue", "--noheader", `--name=pod-loan@${name}`, `--format=${format}`])
  ).trim();
}
