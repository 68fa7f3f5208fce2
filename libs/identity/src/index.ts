/**
 * Node identity and cryptographic primitives. An Ed25519 key identifies a node, records are signed
 * deterministic CBOR, and secrets are encrypted to one recipient. Nothing here interprets the records.
 */
export { isAgreementKeyProven } from "./agreement-proof.ts";
export * from "./codec.ts";
export * from "./keys.ts";
export * from "./node-id.ts";
export * from "./pair-secret.ts";
export * from "./record.ts";
export * from "./seal.ts";
export * from "./small-order.ts";
export * from "./deprecated.ts";
