import { storageBytes } from "@cluster-os/api";
import { UsageError } from "@cluster-os/std";

/** storage-agent creates no smaller OSD. */
const MIN_BYTES = 2 * 2 ** 30;

/** Parses `--storage-sizes` into the bytes of each machine. */
export function parseStorageSizes(text: string | undefined, nodes: number): readonly number[] | undefined {
  if (text === undefined) return undefined;
  const sizes = text.split(",").map((size) => storageBytes(size.trim()) ?? 0);
  if (sizes.length === nodes && sizes.every((bytes) => bytes >= MIN_BYTES)) return sizes;
  throw new UsageError(
    `--storage-sizes needs one size of at least 2Gi for each machine, such as 12Gi,3Gi,2Gi for three, not "${text}"`,
  );
}
