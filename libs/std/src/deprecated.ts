/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `QueryCache`. */
  QueryCache as Remembered,
} from "./query-cache.ts";
export {
  /** @deprecated Use `rejectNewerFormat`. */
  rejectNewerFormat as refuseNewerFormat,
} from "./format.ts";
