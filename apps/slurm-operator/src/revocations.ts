import { createHash } from "node:crypto";
import { REVOKED_LABEL } from "@cluster-os/api";
import type { ConfigMap } from "@cluster-os/kube";
import { compareText } from "@cluster-os/std";

/** Returns a digest of the names of all revoked nodes, or an empty string if there are none. */
export function revocationsDigest(revocations: readonly ConfigMap[]): string {
  const names = revocations
    .flatMap(({ metadata }) => metadata.labels?.[REVOKED_LABEL] ?? [])
    .toSorted(compareText);
  return names.length === 0 ? "" : createHash("sha256").update(names.join("\n")).digest("hex").slice(0, 32);
}
