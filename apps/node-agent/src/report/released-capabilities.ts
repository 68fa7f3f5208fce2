import type { NodeCapabilities } from "@cluster-os/api";

/** The capabilities as the CRD of release 0.1.0 accepts them. Its operator would offer Intel's integrated graphics to jobs. */
export function releasedCapabilities({
  architecture: _architecture,
  cpuTopology: _,
  tmpDiskMib: _tmpDiskMib,
  ...capabilities
}: NodeCapabilities): NodeCapabilities {
  const gpuDevices = (capabilities.gpuDevices ?? [])
    .filter(({ vendor, integrated }) => vendor !== "Intel" || integrated !== true)
    .map(({ model: _model, integrated: _integrated, ...gpu }) => gpu);
  return { ...capabilities, gpuDevices };
}
