import { parseQuantity } from "@cluster-os/api";

/** The largest quota, 4 PiB. Twice that is no longer a safe integer. */
export const MAX_BYTES: number = 2 ** 52;

/** Converts a Kubernetes quantity such as "1.5Gi", "500M" or "1e9" to bytes. Undefined if it is none, or is above 4 PiB. */
export function bytesOf(quantity: string | undefined): number | undefined {
  const bytes = parseQuantity(quantity) ?? 0;
  return bytes > 0 && bytes <= MAX_BYTES ? Math.ceil(bytes) : undefined;
}
