import { access } from "node:fs/promises";
import { systemUnits } from "@cluster-os/host";
import type { Timeouts } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import { MESH_INTERFACE, type MeshInterfaceOptions } from "./interface.ts";

const UNIT = "cluster-os-wireguard.service";
const SOCKET = `/run/wireguard/${MESH_INTERFACE}.sock`;

/**
 * Userspace WireGuard. It is a separate unit, so that the mesh, and the cluster on it, survives a restart of
 * bootstrap.
 */
export function wireGuardUnit(timeouts: Timeouts): MeshInterfaceOptions["daemon"] {
  return {
    isRunning: async () => !["inactive", "failed"].includes(await systemUnits.state(UNIT)),
    async start(signal) {
      await systemUnits.ensureStarted(UNIT, { signal });
      await waitFor(() => access(SOCKET).then(() => true), {
        what: `the socket of ${UNIT}`,
        timeoutMs: timeouts.ms(5_000),
        signal,
      });
    },
    stop: (signal) => systemUnits.command("stop", UNIT, { signal }),
  };
}
