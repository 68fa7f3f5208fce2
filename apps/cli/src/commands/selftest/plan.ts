/** Decides which nodes and links to test. It copies no message or reason from the cluster, because those can name users. */
import {
  findCondition,
  STORAGE_MOUNTED_CONDITION,
  type ClusterNodeObject,
  type NodeCapabilities,
} from "@cluster-os/api";
import type { Node } from "@cluster-os/kube";
import { compareText } from "@cluster-os/std";
import { failed, notTested, passed, warned, type Result } from "./results.ts";

export const SINFO_FORMAT = "%N %T %C %G %R %a %p";
const VENDORS = ["NVIDIA", "AMD", "Intel"];
const SLOW_PORT_MBPS = 100;

type Gpu = NonNullable<NodeCapabilities["gpuDevices"]>[number];

export interface SlurmNode {
  readonly state: string;
  /** By jobs, and by pods' loans of whole CPUs. The loan of a smaller pod is suspended, and holds none. */
  readonly allocatedCpus: number;
  readonly gpus: number;
  /** Those that are up, lowest priority tier first. */
  readonly partitions: readonly string[];
}

export interface Target {
  readonly name: string;
  readonly meshAddress: string | undefined;
  readonly takesPods: boolean;
  readonly hasStorage: boolean;
  /** Empty if the node gets no job. */
  readonly partitions: readonly string[];
  /** The GPUs that SLURM offers. */
  readonly gpus: readonly Gpu[];
}

export interface Observed {
  readonly clusterNodes: readonly ClusterNodeObject[];
  readonly nodes: readonly Node[];
  /** Undefined if no job can be submitted. */
  readonly slurm: ReadonlyMap<string, SlurmNode> | undefined;
}

export interface Plan {
  readonly targets: readonly Target[];
  /** What is known without running anything. */
  readonly results: readonly Result[];
}

/** Parses sinfo's lines in {@link SINFO_FORMAT}, of which a node has one for each partition. */
export function parseSinfo(text: string): ReadonlyMap<string, SlurmNode> {
  const rows = text.split("\n").flatMap((line) => (line === "" ? [] : [line.split(" ")]));
  const nodes = new Map<string, SlurmNode>();
  for (const row of rows.toSorted((one, other) => Number(one[6]) - Number(other[6]))) {
    const [name = "", state = "", cpus = "", gres = "", partition = "", availability] = row;
    const counts = [...gres.matchAll(/(?:^|,)gpu:(?:[a-z]\w*:)?(\d+)/g)].map(([, count]) => Number(count));
    nodes.set(name, {
      state,
      allocatedCpus: Number.parseInt(cpus),
      gpus: counts.reduce((sum, count) => sum + count, 0),
      partitions: [...(nodes.get(name)?.partitions ?? []), ...(availability === "up" ? [partition] : [])],
    });
  }
  return nodes;
}

/** With `only`, two other nodes are tested too, as the far ends of its links and for comparison. */
export function planTest(observed: Observed, only?: string): Plan {
  const members = observed.clusterNodes
    .filter(({ status }) => findCondition(status?.conditions, "Member")?.status !== "False")
    .toSorted((one, other) => compareText(one.metadata.name, other.metadata.name));
  const plans = members.map((node) => planNode(node, observed));
  const all = plans.flatMap(({ targets }) => targets);
  const results = plans.flatMap((plan) => plan.results);
  if (only === undefined) return { targets: all, results };
  if (!members.some(({ metadata }) => metadata.name === only))
    return { targets: [], results: [failed("node", [only], "not a member", "run `cluster-os members`")] };
  const chosen = all.find(({ name }) => name === only);
  const peers = all
    .filter((one) => one !== chosen)
    .toSorted((a, b) => b.partitions.length - a.partitions.length);
  return { targets: chosen ? [chosen, ...peers.slice(0, 2)] : [], results };
}

function planNode(clusterNode: ClusterNodeObject, { nodes, slurm }: Observed): Plan {
  const {
    metadata: { name },
    status = {},
  } = clusterNode;
  const results = [...judgePort(name, status.capabilities)];
  const without = (result: Result): Plan => ({ targets: [], results: [...results, result] });
  const { unschedulable, taints = [] } = nodes.find(({ metadata }) => metadata.name === name)?.spec ?? {};
  if (unschedulable) return without(notTested("node", [name], "cordoned"));
  if (findCondition(status.conditions, "Ready")?.status !== "True")
    return without(
      failed("node", [name], "not ready", `check that ${name} is on, and run \`cluster-os doctor\` on it`),
    );
  const queue = slurm?.get(name);
  if (queue && (queue.allocatedCpus > 0 || /^planned|-$/.test(queue.state)))
    return without(notTested("node", [name], "busy with jobs or pods"));

  const takesPods = taints.every(({ effect }) => effect === "PreferNoSchedule");
  if (!takesPods) results.push(notTested("pod", [name], "the node has a taint"));
  const mounted = findCondition(status.conditions, STORAGE_MOUNTED_CONDITION);
  if (mounted?.reason === "Starting")
    results.push(notTested("home", [name], "it does not use shared storage yet"));
  else if (mounted?.status === "False")
    results.push(failed("home", [name], `shared storage is not mounted (${mounted.reason})`));
  const noJob = slurm && whyNoJob(clusterNode, queue);
  if (noJob) results.push(noJob);
  const usable = noJob ? undefined : queue;
  const cards = status.capabilities?.gpuDevices ?? [];
  const gpus = offeredGpus(cards, usable?.gpus ?? 0);
  for (const card of cards) if (!card.integrated && !gpus.includes(card)) results.push(unusedGpu(name, card));
  const hasStorage = mounted !== undefined && mounted.status !== "False";
  const meshAddress = status.addresses?.find(({ type }) => type === "Mesh")?.address;
  const partitions = usable?.partitions ?? [];
  return { targets: [{ name, meshAddress, takesPods, hasStorage, partitions, gpus }], results };
}

function judgePort(name: string, capabilities: NodeCapabilities | undefined): readonly Result[] {
  const speed = Math.max(0, ...(capabilities?.links ?? []).map(({ speedMbps = 0 }) => speedMbps));
  if (speed === 0) return [];
  const result = passed("port", [name], `${speed} Mbit/s`, speed);
  return [speed > SLOW_PORT_MBPS ? result : warned(result, `check the cable and the switch port of ${name}`)];
}

function whyNoJob(
  { metadata: { name }, status }: ClusterNodeObject,
  queue: SlurmNode | undefined,
): Result | undefined {
  if (!status?.slurm) return notTested("job", [name], "SLURM is not installed");
  if (!queue && status.slurm.slurmd?.state === "Failed") return failed("job", [name], "slurmd has failed");
  if (!queue?.partitions.length) return notTested("job", [name], "the node is in no partition that is up");
  if (/^(idle|mixed|completing)\+?$/.test(queue.state)) return undefined;
  const isFaulty =
    /^(down|fail|inval|unknown)|\*/.test(queue.state) || status.slurm.healthProblem !== undefined;
  return (isFaulty ? failed : notTested)("job", [name], `${queue.state} in SLURM; \`sinfo -R\` shows why`);
}

/** In the order in which slurm-operator gives them to jobs. */
function offeredGpus(cards: readonly Gpu[], count: number): readonly Gpu[] {
  const rank = ({ integrated, vendor }: Gpu): number =>
    (integrated ? VENDORS.length : 0) + VENDORS.indexOf(vendor);
  return cards
    .filter(({ file }) => file !== undefined)
    .toSorted((one, other) => rank(one) - rank(other) || compareText(one.address, other.address))
    .slice(0, count);
}

function unusedGpu(name: string, { address, file, vendor }: Gpu): Result {
  if (file !== undefined) return notTested("gpu", [name], `${address}: SLURM does not offer it to a job`);
  const next =
    vendor === "NVIDIA" ? `run \`cluster-os gpu install ${name}\`` : `install the card's driver on ${name}`;
  return warned(notTested("gpu", [name], `${address}: no driver`), next);
}

/** The item after `item`, where the first follows the last. */
export function nextInRing<T>(ring: readonly T[], item: T): T {
  return ring[(ring.indexOf(item) + 1) % ring.length] ?? item;
}

/** The links of a ring, in rounds in which no node has two links. */
export function ringRounds<T>(ring: readonly T[]): readonly (readonly (readonly [T, T])[])[] {
  const links = ring.map((item) => [item, nextInRing(ring, item)] as const);
  const distinct = ring.length > 2 ? links : links.slice(0, -1);
  const roundOf = (at: number): number => (at === ring.length - 1 && at % 2 === 0 ? 2 : at % 2);
  return [...Map.groupBy(distinct, (_, at) => roundOf(at)).values()];
}
