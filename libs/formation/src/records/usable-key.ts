import { agree, generateAgreementKey, type AgreementKey } from "@cluster-os/identity";
import { seededRng } from "@cluster-os/std";

let probe: AgreementKey | undefined;

/** Whether a raw X25519 key can be used for key agreement. Keys of small order cannot (RFC 7748 section 6.1). */
export function isUsableAgreementKey(publicKey: Uint8Array): boolean {
  // Any key works for the probe, because it protects nothing.
  probe ??= generateAgreementKey(seededRng(1));
  try {
    agree(probe, publicKey);
    return true;
  } catch {
    return false;
  }
}
