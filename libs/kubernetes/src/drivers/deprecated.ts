/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `scaleHostTimeouts`. */
  scaleHostTimeouts as patientHost,
} from "./host/scale-host-timeouts.ts";
export {
  /** @deprecated Use `observedHost`. */
  observedHost as witnessedHost,
} from "./host/observed-host.ts";
