import { access } from "node:fs/promises";
import { systemUnits } from "@cluster-os/host";
import { waitFor } from "@cluster-os/std/drivers";
import { MESH_INTERFACE, type MeshInterfaceOptions } from "./interface.ts";

const UNIT = "cluster-os-wireguard.service";
const SOCKET = `/run/wireguard/${MESH_INTERFACE}.sock`;

/**
 * The userspace WireGuard. It is a unit of its own so that the mesh, and the cluster on it, outlives a restart of
 * bootstrap.
 */
export const wireGuardUnit: MeshInterfaceOptions["daemon"] = {
  isRunning: async () => !["inactive", "failed"].includes(await systemUnits.state(UNIT)),
  async start(signal) {
    await systemUnits.ensureStarted(UNIT, { signal });
    await waitFor(() => access(SOCKET).then(() => true), {
      what: `the socket of ${UNIT}`,
      timeoutMs: 5_000,
      signal,
    });
  },
  stop: (signal) => systemUnits.command("stop", UNIT, { signal }),
};
