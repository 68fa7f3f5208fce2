import { PackageDigest, UPGRADE_OBJECT, UpgradeOrder, UpgradeReport } from "@cluster-os/api";
import { z } from "zod";
import type { StateFormat } from "../stored-state.ts";

/** The upgrade to one version. */
const StoredStep = z.object({
  version: z.string(),
  /** The digest of the package that contains the version. */
  sha256: PackageDigest,
  /** The digests of the packages for the cluster's other architectures. */
  otherPackages: UpgradeOrder.shape.otherPackages,
});
export type StoredStep = z.infer<typeof StoredStep>;

/** The current step of the desired upgrade, and the leader's progress. */
const StoredUpgrade = StoredStep.extend({
  /** The steps that follow, in order. */
  later: z.array(StoredStep).optional(),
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

/** The fields that are stored as JSON. The others are text. */
const JSON_FIELDS: readonly string[] = ["otherPackages", "later"] satisfies (keyof StoredUpgrade)[];

export const KUBERNETES_STATE: StateFormat<StoredUpgrade> = {
  name: UPGRADE_OBJECT,
  parse: (data) =>
    data &&
    StoredUpgrade.parse(
      Object.fromEntries(
        Object.entries(data).map(([key, text]) => [key, JSON_FIELDS.includes(key) ? JSON.parse(text) : text]),
      ),
    ),
  print: (state) =>
    Object.fromEntries(
      Object.entries(state).flatMap(([key, value]) =>
        value === undefined ? [] : [[key, typeof value === "string" ? value : JSON.stringify(value)]],
      ),
    ),
};

/** The fields that make the first of `steps` the current one. */
export function startOf([first, ...later]: readonly [StoredStep, ...StoredStep[]]): Omit<
  StoredUpgrade,
  "from" | "ask"
> {
  const cleared = { otherPackages: undefined, machine: undefined, part: undefined };
  return { ...cleared, ...first, later: later.length > 0 ? later : undefined };
}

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
