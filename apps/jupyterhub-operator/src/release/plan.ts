/** Decides the next step of the release from Helm's history. */
import type { JupyterHubStatus } from "@cluster-os/api";
import type { ObjectMeta } from "@cluster-os/kube";

/** The label of a revision that the operator released. A rollback copies it. */
export const DIGEST_LABEL = "cluster-os.dev/digest";

/** Each attempt to upgrade takes a running hub down, so it is not repeated forever. */
const MAX_UPGRADE_ATTEMPTS = 3;

export type ReleaseRecord = NonNullable<JupyterHubStatus["release"]>;

export interface Revision {
  readonly number: number;
  /** Helm's word, such as deployed, superseded, failed or pending-upgrade. */
  readonly status: string;
  readonly digest: string | undefined;
}

export type ReleaseStep =
  | { readonly kind: "unmanaged" | "uninstall" | "upgrade" }
  | { readonly kind: "rollback" | "deployed"; readonly revision: number }
  | { readonly kind: "failed"; readonly retryInMs: number | undefined };

/** The history, oldest first, from the labels of the Secrets in which Helm stores it. */
export function historyOf(secrets: readonly { readonly metadata: ObjectMeta }[]): readonly Revision[] {
  return secrets
    .map(({ metadata: { labels = {} } }) => ({
      number: Number(labels["version"]),
      status: labels["status"] ?? "unknown",
      digest: labels[DIGEST_LABEL],
    }))
    .sort((left, right) => left.number - right.number);
}

export function isUnmanaged(history: readonly Revision[]): boolean {
  return history.length > 0 && history.every(({ digest }) => digest === undefined);
}

export function lastWorking(history: readonly Revision[]): Revision | undefined {
  return history.findLast(({ status }) => status === "deployed" || status === "superseded");
}

/** The caller runs no helm at this moment, so a pending revision was interrupted. */
export function planRelease(
  history: readonly Revision[],
  digest: string,
  record: ReleaseRecord | undefined,
  nowMs: number,
): ReleaseStep {
  if (isUnmanaged(history)) return { kind: "unmanaged" };
  const last = history.at(-1);
  const working = lastWorking(history);
  if (last?.status === "uninstalling") return { kind: "uninstall" };
  if (last?.status.startsWith("pending-"))
    return working ? { kind: "rollback", revision: working.number } : { kind: "uninstall" };
  if (last?.status === "deployed" && last.digest === digest)
    return { kind: "deployed", revision: last.number };
  if (record?.digest !== digest || record.failures === undefined) return { kind: "upgrade" };
  if (record.retryAt === undefined) return { kind: "failed", retryInMs: undefined };
  const retryInMs = Date.parse(record.retryAt) - nowMs;
  return retryInMs > 0 ? { kind: "failed", retryInMs } : { kind: "upgrade" };
}

/** How long to wait after so many failures in a row. Undefined: until the spec changes. */
export function retryDelayMs(failures: number, isUpgrade: boolean): number | undefined {
  if (isUpgrade) return failures < MAX_UPGRADE_ATTEMPTS ? failures * 600_000 : undefined;
  return Math.min(15_000 * 2 ** (failures - 1), 600_000);
}
