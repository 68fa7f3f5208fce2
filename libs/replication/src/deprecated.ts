/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `isReplicatedPath`. */
  isReplicatedPath as isKept,
} from "./reading-order.ts";
export {
  /** @deprecated Use `MessageListener`. */
  type MessageListener as Hearer,
} from "./transport.ts";
export {
  /** @deprecated Use `StoredPromise`. */
  type StoredPromise as KeptPromise,
} from "./store/stored-promise.ts";
export {
  /** @deprecated Use `BLOCKS_DIRECTORY`. */
  BLOCKS_DIRECTORY as BLOCKS_FOLDER,
  /** @deprecated Use `MANIFESTS_DIRECTORY`. */
  MANIFESTS_DIRECTORY as MANIFESTS_FOLDER,
  /** @deprecated Use `createStoreSteps`. */
  createStoreSteps as foundingSteps,
} from "./store/layout.ts";
