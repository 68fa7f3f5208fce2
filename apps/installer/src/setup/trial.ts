/** Decides which network settings are in effect. A change is on trial until the node is known to be still connected. */
import { isDeepStrictEqual } from "node:util";
import { ClusterConfigFile, CONFIG_FILE_PATH } from "@cluster-os/config";
import type { Timeouts } from "@cluster-os/std";
import { z } from "zod";

/** WiFi is not included: its new key is normally set on the nodes before the access point has it. */
export const NetworkSettings = ClusterConfigFile.pick({
  vlan: true,
  staticAddresses: true,
  staticRoutes: true,
});
export type NetworkSettings = z.infer<typeof NetworkSettings>;

/** `reached` are the gateways and peers that responded before the change. */
const Change = z.object({ settings: NetworkSettings, reached: z.array(z.string()) });

/** It is stored before the settings are applied, so that a trial continues after a reboot. */
export const NetworkState = z.object({
  /** The last settings that were kept. */
  working: NetworkSettings,
  trial: Change.optional(),
  /** A change that was undone and is still in the config file. */
  undone: Change.optional(),
});
export type NetworkState = z.infer<typeof NetworkState>;

/** `retry` gives undone settings another trial. `force` keeps the settings without one. */
export type ApplyMode = "normal" | "retry" | "force";

/** Earlier responses prove nothing: networkd may not have applied the change, and ARP entries stay valid for up to 45 s. */
export const SETTLE_MS = 60_000;
const TRIAL_MS = 120_000;

export function networkSettingsOf({
  vlan,
  staticAddresses,
  staticRoutes,
}: ClusterConfigFile): NetworkSettings {
  return {
    ...(vlan !== undefined && { vlan }),
    ...(staticAddresses?.length && { staticAddresses }),
    ...(staticRoutes?.length && { staticRoutes }),
  };
}

export function activeSettings({ working, trial }: NetworkState): NetworkSettings {
  return trial?.settings ?? working;
}

/** Returns the state for a config file with the settings `wanted`. `reached` are the gateways and peers that the node reaches before the change. */
export function planChange(
  state: NetworkState | undefined,
  wanted: NetworkSettings,
  reached: readonly string[],
  mode: ApplyMode,
): NetworkState {
  // The first settings have nothing to go back to.
  if (state === undefined || mode === "force" || isDeepStrictEqual(wanted, state.working))
    return { working: wanted };
  const last = state.trial ?? state.undone;
  if (isDeepStrictEqual(wanted, last?.settings) && (state.trial || mode === "normal")) return state;
  // During and just after a trial, the node may reach nothing because of that change.
  const before = [...new Set([...(last?.reached ?? []), ...reached])];
  // A node that reaches nothing, as before the network starts at boot, cannot be cut off.
  if (before.length === 0) return { working: wanted };
  return { working: state.working, trial: { settings: wanted, reached: before } };
}

export interface TrialObservation {
  /** The time since the trial started, or resumed after a reboot. */
  readonly elapsedMs: number;
  /** The gateways and peers that respond. */
  readonly reached: readonly string[];
  readonly timeouts: Timeouts;
}

/**
 * Returns the state that ends a trial, or undefined while it continues. One gateway or peer is enough, so that a cluster can move
 * to another network one node at a time. The limit is scaled, because peers find each other again only after failure detection.
 */
export function concludeTrial(
  { working, trial }: NetworkState,
  { elapsedMs, reached, timeouts }: TrialObservation,
): NetworkState | undefined {
  if (trial === undefined || elapsedMs < SETTLE_MS) return undefined;
  if (reached.length > 0) return { working: trial.settings };
  return elapsedMs < timeouts.ms(TRIAL_MS) ? undefined : { working, undone: trial };
}

export function describeTrial(timeouts: Timeouts): string {
  return (
    "the new network settings are on trial: they are undone unless this node reaches a gateway or another node within " +
    `${timeouts.ms(TRIAL_MS) / 60_000} minutes`
  );
}

/** Reports to the administrator what was undone and what to do. Returns undefined if nothing was. */
export function describeUndone({ working, undone }: NetworkState): string | undefined {
  if (undone === undefined) return undefined;
  const fields = NetworkSettings.keyof().options.filter(
    (name) => !isDeepStrictEqual(working[name], undone.settings[name]),
  );
  return (
    `the change of ${fields.join(" and ")} was undone, because this node then reached no gateway and no other node. ` +
    `Correct ${CONFIG_FILE_PATH}. If it is right, run \`cluster-os-setup --retry\`, or \`cluster-os-setup --force\` to ` +
    "keep the change without a check."
  );
}
