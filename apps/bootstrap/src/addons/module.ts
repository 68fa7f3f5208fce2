import type { FirewallModule } from "../firewall/module.ts";
import type { Module, ModuleContext } from "../module.ts";
import type { ControlPlane } from "../server/control-plane.ts";
import { NodeAddons } from "./node-addons.ts";

/** Supports LoadBalancer Services, NetworkPolicies and metrics-server. */
export function addonsModule(
  context: ModuleContext,
  { firewall, controlPlane }: { readonly firewall: FirewallModule; readonly controlPlane: ControlPlane },
): Module {
  const { view, description, timeouts } = context;
  const addons = new NodeAddons({
    daemon: context,
    firewall,
    controlPlane,
    view,
    isReady: () => description.isReady,
  });
  return {
    loops: [
      {
        name: "addons",
        // Polls the host's addresses and ports. An idle pass makes no API request.
        everyMs: timeouts.ms(10_000),
        triggers: [addons.changed],
        round: (signal) => addons.round(signal),
      },
    ],
  };
}
