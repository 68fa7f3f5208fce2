/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `ObservedValue`. */
  type ObservedValue as Sighting,
  /** @deprecated Use `observeValue`. */
  observeValue as sight,
  /** @deprecated Use `isUnchangedFor`. */
  isUnchangedFor as isSilent,
  /** @deprecated Use `evaluateHeartbeat`. */
  evaluateHeartbeat as judgeHeartbeat,
} from "./heartbeat.ts";
