/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `LabRequirements`. */
  type LabRequirements as Wanted,
} from "./lab.ts";
export {
  /** @deprecated Use `MachineResource`. */
  type MachineResource as Place,
} from "./machine-driver.ts";
export {
  /** @deprecated Use `EMULATED_CPU`. */
  EMULATED_CPU as EMULATED_PROCESSOR,
} from "./qemu.ts";
