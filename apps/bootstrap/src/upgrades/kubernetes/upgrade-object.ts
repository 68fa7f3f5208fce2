import { PackageDigest, UPGRADE_OBJECT, UpgradeOrder, UpgradeReport } from "@cluster-os/api";
import { z } from "zod";
import type { StateFormat } from "../stored-state.ts";

/** The desired upgrade, and the leader's progress. */
const StoredUpgrade = z.object({
  version: z.string(),
  /** The digest of the package that contains the version. */
  sha256: PackageDigest,
  /** The digests of the packages for the cluster's other architectures. Stored as JSON. */
  otherPackages: UpgradeOrder.shape.otherPackages,
  /** The name of the server on which the administrator supplied the package. */
  from: z.string(),
  /** The request's time in RFC 3339, which serves as its ID. Nodes that gave up try again when it changes. */
  ask: z.string(),
  /** The node that is being upgraded, and its component whose upgrade has started. */
  machine: z.string().optional(),
  part: z.enum(["control-plane", "kubelet"]).optional(),
  /** Why the rollout stopped. It stays stopped until an administrator requests it again. */
  problem: z.string().optional(),
  state: UpgradeReport.shape.state.optional(),
  what: z.string().optional(),
});
export type StoredUpgrade = z.infer<typeof StoredUpgrade>;

export const KUBERNETES_STATE: StateFormat<StoredUpgrade> = {
  name: UPGRADE_OBJECT,
  parse: (data) => {
    const others = data?.["otherPackages"];
    return (
      data &&
      StoredUpgrade.parse({ ...data, ...(others && { otherPackages: JSON.parse(others) as unknown }) })
    );
  },
  print: ({ otherPackages, ...texts }) => ({
    ...Object.fromEntries(
      Object.entries(texts).flatMap(([key, value]) => (value === undefined ? [] : [[key, value]])),
    ),
    ...(otherPackages && { otherPackages: JSON.stringify(otherPackages) }),
  }),
};

/**
 * An administrator's request replaces any earlier one and clears its failure. A step in progress toward the same version is kept,
 * because it may be the cause of a health problem.
 */
export function requested(desired: StoredUpgrade): (before: StoredUpgrade | undefined) => StoredUpgrade {
  return (before) =>
    before?.version === desired.version
      ? { ...desired, machine: before.machine, part: before.part }
      : desired;
}
