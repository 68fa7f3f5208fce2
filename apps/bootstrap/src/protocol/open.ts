import { NodeProtocol, scaledFormationConfig, type OwnDescription } from "@cluster-os/formation";
import { scaledMembershipConfig } from "@cluster-os/membership";
import { fromBase64 } from "@cluster-os/std";
import type { DaemonOptions } from "../daemon-options.ts";
import { readSubnets } from "../host/inventory.ts";

/** Creates this node's protocol from the config file and the saved state. */
export function openProtocol(
  { config, keys, timeouts, rng, clock }: DaemonOptions,
  description: OwnDescription,
  state: Uint8Array | undefined,
): NodeProtocol {
  return new NodeProtocol({
    identity: keys.identity,
    wireguardKey: keys.wireguard.publicKey,
    sealing: keys.sealing,
    ...(config.joinKey !== undefined && { joinKey: fromBase64(config.joinKey) }),
    ...(config.expect !== undefined && { expect: config.expect }),
    requiredClusterId: config.clusterId,
    ...(state && { state }),
    description,
    ...readSubnets(),
    ...(config.addressPlan && { addressPlan: config.addressPlan }),
    seeds: config.seeds ?? [],
    config: {
      ...scaledFormationConfig(timeouts.scale),
      ...(config.maxServers !== undefined && { maxServers: config.maxServers }),
    },
    membershipConfig: scaledMembershipConfig(timeouts.scale),
    rng,
    wallTime: () => clock.wallTime(),
    now: clock.now(),
  });
}
