/** Released names of exports that were renamed or moved. Only index.ts imports this file. */
export {
  /** @deprecated Use `toSecretKey`. */
  toSecretKey as keptKey,
} from "./seal.ts";

export {
  /** @deprecated Not constant-time. Import it from `@cluster-os/identity/prover`. */
  proveWithBigInt as proveAgreementKey,
} from "./bigint-prover.ts";
