/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `StatusError`. */
  StatusError as Refusal,
} from "./world.ts";
