/** Units, processes, watched files and link events for the host daemons. */
export { directoryChanged, fileChanged } from "./files.ts";
export { linkChanged, linkChangedWhere, programLines, programOutput, type LineTriggers } from "./links.ts";
export { runProgram, tryProgram, type ProgramOptions, type ProgramResult } from "./programs.ts";
export {
  systemUnits,
  Units,
  type UnitCommandOptions,
  type UnitsOptions,
  type UnitState,
  type UnitVerb,
} from "./units.ts";
