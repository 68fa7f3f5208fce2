/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `toSecretKey`. */
  toSecretKey as keptKey,
} from "./seal.ts";
