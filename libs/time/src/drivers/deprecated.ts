/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `HostChrony`. */
  HostChrony as ChronyOfHost,
} from "./host-chrony.ts";
