import { parse, stringify } from "yaml";
import { z } from "zod";
import { compareVersions } from "../plan/versions.ts";

/**
 * The kubeadm feature gates that this driver overrides, and the version from which each is locked. A joining server's kubelet
 * gets its certificate through the balancer. With `ControlPlaneKubeletLocalMode` it would use only the local API server, which is
 * not running yet, so its first requests would fail and it would back off for ten seconds.
 */
const GATES = [{ name: "ControlPlaneKubeletLocalMode", value: false, lockedFrom: "v1.35.0" }] as const;

/** `featureGates` of a ClusterConfiguration for kubeadm of this version. */
export function featureGates(version: string): Readonly<Record<string, boolean>> {
  const settable = GATES.filter(({ lockedFrom }) => compareVersions(version, lockedFrom) < 0);
  return Object.fromEntries(settable.map(({ name, value }) => [name, value]));
}

const WithGates = z.looseObject({ featureGates: z.record(z.string(), z.boolean()).optional() });

/**
 * Removes this driver's feature gates that are locked in this version from a ClusterConfiguration, because kubeadm rejects gates
 * that it no longer knows. Other gates are kept. Returns undefined if nothing changes.
 */
export function withoutLockedGates(configuration: string, version: string): string | undefined {
  const { featureGates: gates = {}, ...rest } = WithGates.parse(parse(configuration));
  const settable = featureGates(version);
  const isLocked = (gate: string): boolean => GATES.some(({ name }) => name === gate) && !(gate in settable);
  const kept = Object.entries(gates).filter(([gate]) => !isLocked(gate));
  if (kept.length === Object.keys(gates).length) return undefined;
  return stringify({ ...rest, ...(kept.length > 0 && { featureGates: Object.fromEntries(kept) }) });
}
