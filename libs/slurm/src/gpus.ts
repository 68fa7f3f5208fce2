import type { SlurmClusterSpec, SlurmNodeSettings } from "@cluster-os/api";
import { compareText } from "@cluster-os/std";
import { isConfined } from "./confinement.ts";
import type { SlurmGpu, SlurmNode } from "./nodes.ts";

type GpuSpec = Pick<SlurmClusterSpec, "gpuDetection" | "integratedGpus" | "jobConfinement" | "resources">;
type UsableGpu = SlurmGpu & { readonly file: string };

/** In order of preference. */
const VENDORS = ["NVIDIA", "AMD", "Intel"] as const;
const TYPE_LENGTH = 40;

/**
 * SLURM denies a job only the devices in gres.conf, and all users can open NVIDIA's. So the cards that are left to pods are
 * listed as this resource, which not even an exclusive job gets.
 */
export const WITHHELD_GRES = "withheld";

/** The GPUs that jobs and pods divide, by PCI address. They are of one vendor, because SLURM numbers all GPUs of a node together. */
function candidates({ gpus }: Pick<SlurmNode, "gpus">, spec: GpuSpec): readonly UsableGpu[] {
  const usable = gpus
    .filter((gpu): gpu is UsableGpu => gpu.file !== undefined)
    .toSorted((one, other) => compareText(one.address, other.address));
  // An upgraded cluster keeps its GPUs, which include AMD's integrated graphics, until it opts in.
  if (!isConfined(spec) && spec.integratedGpus === undefined)
    return usable.filter(({ integrated, vendor }) => integrated !== true || vendor === "AMD");
  const cards = usable.filter(({ integrated }) => integrated !== true);
  const eligible = cards.length === 0 && spec.integratedGpus === true ? usable : cards;
  const preferred = VENDORS.find((vendor) => eligible.some((gpu) => gpu.vendor === vendor));
  return eligible.filter(({ vendor }) => vendor === preferred);
}

/** Jobs get the first GPUs, rounded up. */
function divide(node: SlurmNode, spec: GpuSpec): Record<"offered" | "withheld", readonly UsableGpu[]> {
  const all = candidates(node, spec);
  const count = Math.ceil((all.length * spec.resources.gpuPercent) / 100);
  const withheld = all.slice(count).filter(({ vendor }) => isConfined(spec) && vendor === "NVIDIA");
  return { offered: all.slice(0, count), withheld };
}

/** For example rtx_3090. None with NVML, where SLURM drops a GPU whose type is not a part of the library's name for it. */
function typeOf({ vendor, model, device = "" }: SlurmGpu, spec: GpuSpec): string | undefined {
  if (!isConfined(spec) || vendor === undefined) return undefined;
  if (spec.gpuDetection === "NVML" && vendor === "NVIDIA") return undefined;
  const name = model?.replace(/^(GeForce|Tesla|Instinct) /, "").split("/")[0] ?? "";
  // SLURM would read a leading digit as the start of a count.
  const text = /^[a-z]/i.test(name) ? name : `${vendor} ${name || device.replace("0x", "")}`;
  return text
    .slice(0, TYPE_LENGTH)
    .toLowerCase()
    .match(/[a-z0-9]+/g)
    ?.join("_");
}

/** What a node registers of its GPUs. */
export function gpuSettings(
  node: SlurmNode,
  spec: GpuSpec,
): Pick<SlurmNodeSettings, "gres" | "renderDevices"> {
  const { offered, withheld } = divide(node, spec);
  const names = [
    ...offered.map((gpu) => ["gpu", typeOf(gpu, spec) ?? []].flat().join(":")),
    ...withheld.map(() => WITHHELD_GRES),
    // slurmd divides them evenly. With lines in gres.conf, it would exit when those have fewer shards than it has registered.
    ...Array<string>(offered.length * (spec.resources.shardsPerGpu ?? 0)).fill("shard"),
  ];
  const gres = [...Map.groupBy(names, (name) => name)]
    .map(([name, { length }]) => `${name}:${length}`)
    .join();
  const renderDevices = offered.map(({ file }) => file).filter((file) => file.startsWith("/dev/dri/"));
  return {
    ...(gres !== "" && { gres }),
    ...(isConfined(spec) && renderDevices.length > 0 && { renderDevices }),
  };
}

/** Counts the GPUs or shards in a GRES string. slurmctld may add their type: gpu:2 or gpu:a100:2. */
export function gresCount(gres: string, name: string): number {
  const items = gres.split(",").filter((one) => one.startsWith(`${name}:`));
  return items.reduce((sum, one) => sum + Number(one.split(":").at(-1)), 0);
}

/**
 * Lines of gres.conf. Each device is named even with NVML: the library adds cores and links to the named ones, and a node
 * without it still has its GPUs.
 */
export function gresLines(nodes: readonly SlurmNode[], spec: GpuSpec): readonly string[] {
  const detection = spec.gpuDetection === "NVML" ? " AutoDetect=nvml" : "";
  return nodes.flatMap((node) => {
    const { offered, withheld } = divide(node, spec);
    return [
      ...offered.map(
        (gpu) => `NodeName=${node.name}${detection} Name=gpu File=${gpu.file}${details(gpu, spec)}`,
      ),
      ...withheld.map(
        ({ file }) => `NodeName=${node.name} Name=${WITHHELD_GRES} File=${file} Flags=explicit`,
      ),
    ];
  });
}

/** The flag makes SLURM set only this vendor's variable, such as CUDA_VISIBLE_DEVICES. */
function details(gpu: SlurmGpu, spec: GpuSpec): string {
  const type = typeOf(gpu, spec);
  if (type === undefined || gpu.vendor === undefined) return "";
  return ` Type=${type} Flags=${gpu.vendor.toLowerCase()}_gpu_env`;
}
