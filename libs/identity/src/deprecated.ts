/** Released names of exports that were renamed or moved. Only index.ts imports this file. */
import { proveAgreementKey as prove } from "./agreement-prover.ts";

export {
  /** @deprecated Use `toSecretKey`. */
  toSecretKey as keptKey,
} from "./seal.ts";

// With a re-export instead of this wrapper, esbuild puts libsodium into a chunk that every program loads.
/** @deprecated Import it from `@cluster-os/identity/prover`. */
export const proveAgreementKey: typeof prove = (key, purpose, nodeId) => prove(key, purpose, nodeId);
