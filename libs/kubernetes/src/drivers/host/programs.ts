import { KubernetesError } from "../../errors.ts";
import type { Host } from "./host.ts";
import { timeoutsOf } from "./timeouts.ts";

/** Runs a command and returns its stdout. Throws if it fails. */
export async function execute(
  { host }: { readonly host: Host },
  file: string,
  args: readonly string[],
  signal: AbortSignal,
  timeoutMs = 30_000,
): Promise<string> {
  const result = await host.run({ file, args, timeoutMs }, signal);
  if (result.exitCode === 0) return result.stdout;
  const how =
    result.exitCode === undefined
      ? `did not finish within ${timeoutsOf(host).ms(timeoutMs) / 1000} s`
      : `failed (${result.exitCode})`;
  throw new KubernetesError(`"${file} ${args.join(" ")}" ${how}: ${lastError(result.stderr)}`);
}

export async function systemctl(
  context: { readonly host: Host },
  verb: string,
  unit: string,
  signal: AbortSignal,
  timeoutMs = 30_000,
): Promise<void> {
  try {
    await execute(context, "systemctl", [verb, unit], signal, timeoutMs);
  } catch (cause) {
    throw new KubernetesError(`systemd could not ${verb} ${unit}; see "journalctl -u ${unit}"`, {
      cause,
    });
  }
}

/** Returns the last error line, or else the last non-empty line. kubeadm prints advice after its error. */
export function lastError(text: string): string {
  const lines = text.split("\n").map((line) => line.trim());
  const at = lines.findLastIndex((line) => /^error(:| execution)/.test(line));
  const last = at < 0 ? lines.findLast((line) => line !== "") : lines[at];
  if (last?.endsWith("preflight checks failed") !== true) return last ?? "no output";
  // kubeadm lists the failed preflight checks before the error, one per line below a heading.
  const heading = lines.findLastIndex(
    (line, index) => index < at && line.startsWith("[preflight] Some fatal"),
  );
  const found = lines.slice(heading + 1, at).filter((line) => line.startsWith("[ERROR"));
  return found.length === 0 ? last : found.join("; ");
}
