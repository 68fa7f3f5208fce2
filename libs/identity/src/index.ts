/**
 * Node identity and cryptographic primitives. An Ed25519 key identifies a node, records are signed
 * deterministic CBOR, and secrets are encrypted to one recipient. Nothing here interprets the records.
 */
export { isAgreementKeyProven } from "./agreement-proof.ts";
export { CodecError, decodeCbor, encodeCbor, encodeCborArray } from "./codec.ts";
export {
  agree,
  agreementKeyFromPrivate,
  generateAgreementKey,
  generateIdentity,
  generateSigningKey,
  identityFromSeed,
  signBytes,
  signingKeyFromSeed,
  verifyBytes,
  type AgreementKey,
  type Identity,
  type SigningKey,
} from "./keys.ts";
export { NodeId, nodeIdOf, nodeName, publicKeyOf } from "./node-id.ts";
export { pairSecret } from "./pair-secret.ts";
export { openRecord, RecordError, signRecord, type OpenRecord, type RecordType } from "./record.ts";
export {
  authenticate,
  deriveKey,
  isAuthentic,
  openSealed,
  openWithKey,
  SealError,
  sealTo,
  sealWithKey,
  toSecretKey,
  type SecretKey,
} from "./seal.ts";
export { isSafePublicKey } from "./small-order.ts";
export * from "./deprecated.ts";
