import { createHash } from "node:crypto";
import { parse, stringify } from "yaml";

/** Identifies the certificates that a static pod was started with. Changing it makes the kubelet restart the pod. */
export const CERTIFICATES_ANNOTATION = "cluster-os.dev/certificates";

/** Returns a short digest of the texts, for {@link withStamp}. */
export function stampOf(texts: readonly string[]): string {
  const hash = createHash("sha256");
  for (const text of texts) hash.update(`${text.length} `).update(text);
  return hash.digest("hex").slice(0, 16);
}

/** Returns the pod manifest with {@link CERTIFICATES_ANNOTATION} set to `stamp`. */
export function withStamp(manifest: string, stamp: string): string {
  const pod = parse(manifest) as { readonly metadata?: { readonly annotations?: Record<string, string> } };
  const annotations = { ...pod.metadata?.annotations, [CERTIFICATES_ANNOTATION]: stamp };
  return stringify({ ...pod, metadata: { ...pod.metadata, annotations } }, { lineWidth: 0 });
}
