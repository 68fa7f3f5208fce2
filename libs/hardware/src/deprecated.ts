/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `countCpus`. */
  countCpus as countProcessors,
} from "./cpus.ts";
export {
  /** @deprecated Use `HostVersions`. */
  type HostVersions as MachineVersions,
} from "./versions.ts";
