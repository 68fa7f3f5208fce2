/** Released names of exports that were renamed or moved. Only index.ts imports this file. */
import { proveWithBigInt } from "./bigint-prover.ts";

export {
  /** @deprecated Use `toSecretKey`. */
  toSecretKey as keptKey,
} from "./seal.ts";

/** @deprecated Not constant-time. Import it from `@cluster-os/identity/prover`. */
export const proveAgreementKey = proveWithBigInt;
