import type { Host } from "./host.ts";
import { execute } from "./programs.ts";

/** Hundreds of megabytes may be waiting for a slow disk. */
const FLUSH_TIMEOUT_MS = 300_000;

/** Writes out what kubeadm, k3s and containerd left in the page cache. It flushes whole file systems: call it once per action. */
export async function flush(
  context: { readonly host: Host },
  signal: AbortSignal = new AbortController().signal,
): Promise<void> {
  await execute(context, "sync", ["--file-system", "/etc", "/var/lib"], signal, FLUSH_TIMEOUT_MS);
}
