import { CONTROL_PLANE_PODS } from "../settings.ts";

/** The progress of an etcd restore on this node, as observed on disk. */
export interface RestoreObserved {
  /** The static pods that have an active manifest. */
  readonly manifests: readonly string[];
  /** The static pods whose manifests are saved for the duration of the restore. */
  readonly savedManifests: readonly string[];
  /** Whether a complete copy of the restore source is saved. */
  readonly hasSource: boolean;
  /** Whether etcd's data directory is not empty. */
  readonly hasData: boolean;
  /** Whether etcd's data directory holds the complete restored data. */
  readonly isRestored: boolean;
}

export type RestoreStep =
  /** This node has no control plane. */
  | { readonly kind: "refuse" }
  /** Saves the manifests. */
  | { readonly kind: "keep-manifests" }
  /** Stops the local control plane, so that etcd closes its data. */
  | { readonly kind: "stop" }
  | { readonly kind: "keep-source" }
  /** Archives the contents of etcd's data directory. */
  | { readonly kind: "set-aside" }
  | { readonly kind: "restore" }
  /** Puts the manifests back, which starts the control plane. */
  | { readonly kind: "start" };

/**
 * Returns the next step. Each step can be interrupted at any point and repeated, because data is only copied, moved or recreated,
 * never changed in place, and a marker records completion.
 */
export function planRestore(observed: RestoreObserved): RestoreStep {
  const { manifests, savedManifests: kept, hasSource, hasData, isRestored } = observed;
  const areSaved = CONTROL_PLANE_PODS.every((pod) => kept.includes(pod));
  if (isRestored) return { kind: "start" };
  if (!areSaved) {
    const allExist = CONTROL_PLANE_PODS.every((pod) => manifests.includes(pod) || kept.includes(pod));
    return { kind: allExist ? "keep-manifests" : "refuse" };
  }
  if (manifests.some((pod) => (CONTROL_PLANE_PODS as readonly string[]).includes(pod)))
    return { kind: "stop" };
  if (!hasSource) return { kind: "keep-source" };
  return { kind: hasData ? "set-aside" : "restore" };
}

/** How far a restore bumps etcd's revision: more than a cluster writes between two snapshots. */
export const REVISION_BUMP = 1_000_000_000;

/** Returns the `etcdutl` arguments that restore a snapshot as a single-member cluster. */
export function restoreArguments(options: {
  readonly file: string;
  /** Whether the file ends with the integrity hash of an etcd snapshot. */
  readonly hasHash: boolean;
  readonly nodeName: string;
  readonly peerUrl: string;
  readonly dataDirectory: string;
}): readonly string[] {
  const { file, hasHash, nodeName, peerUrl, dataDirectory } = options;
  return [
    "snapshot",
    "restore",
    file,
    `--data-dir=${dataDirectory}`,
    `--name=${nodeName}`,
    `--initial-cluster=${nodeName}=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    // A new cluster ID, so that etcd rejects a former member that returns.
    `--initial-cluster-token=${nodeName}`,
    // Force watchers to relist, because the revisions they saw may have held other data.
    `--bump-revision=${REVISION_BUMP}`,
    "--mark-compacted",
    ...(hasHash ? [] : ["--skip-hash-check"]),
  ];
}
