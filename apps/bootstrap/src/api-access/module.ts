import type { Module, ModuleContext } from "../module.ts";
import { ApiAccessController } from "./controller.ts";

/** Offers the Kubernetes API to the LAN while `spec.apiAccess` is set. */
export function apiAccessModule({ clusterSettings, clock, timeouts }: ModuleContext): Module {
  const controller = new ApiAccessController({ clusterSettings, clock, timeouts });
  return {
    loops: [
      { name: "api-access", triggers: [controller.changed], round: (signal) => controller.round(signal) },
    ],
  };
}
