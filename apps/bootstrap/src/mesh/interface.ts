import type { MeshImplementation } from "@cluster-os/api";
import { WireGuardError, type DeviceState, type WireGuardDevice } from "@cluster-os/mesh";
import type { LinkDriver } from "@cluster-os/mesh/drivers";
import { describeError, type Logger } from "@cluster-os/std";

/** The mesh interface's name on every node. */
export const MESH_INTERFACE = "cos0";

/** The mesh interface and its WireGuard implementation, which stays the same until the next boot. */
export interface MeshInterface {
  readonly implementation: MeshImplementation;
  readonly device: WireGuardDevice;
  /** Creates the interface if it does not exist. */
  ensure(signal: AbortSignal): Promise<void>;
  /** Removes the interface, which breaks all connections over it. */
  remove(signal: AbortSignal): Promise<void>;
}

/** Reads the interface's state, or returns why it cannot be read: its daemon may just have died. */
export async function observeMesh({
  implementation,
  device,
}: Pick<MeshInterface, "implementation" | "device">): Promise<MeshObservation> {
  try {
    return { mesh: { implementation, device: await device.get(MESH_INTERFACE) } };
  } catch (error) {
    if (!(error instanceof WireGuardError)) throw error;
    return { error: error.message };
  }
}

export interface MeshObservation {
  readonly mesh?: { readonly implementation: MeshImplementation; readonly device: DeviceState };
  readonly error?: string;
}

/** The facts from which the WireGuard implementation is chosen. */
export interface MeshSituation {
  /** The interface exists, and is a kernel device. */
  readonly isInKernel: boolean;
  /** The userspace daemon's unit is running or starting. */
  readonly isInUserspace: boolean;
  readonly kernelHasWireGuard: boolean;
}

/**
 * Prefers the kernel to userspace, but keeps an existing interface. An upgrade that adds WireGuard to the kernel may restart
 * bootstrap, and switching then would break all connections. The next boot chooses again.
 */
export function chooseImplementation(situation: MeshSituation): MeshImplementation {
  if (situation.isInKernel) return "kernel";
  if (situation.isInUserspace) return "userspace";
  return situation.kernelHasWireGuard ? "kernel" : "userspace";
}

export interface MeshInterfaceOptions {
  readonly kernel: WireGuardDevice;
  readonly userspace: WireGuardDevice;
  readonly link: Pick<LinkDriver, "addWireGuard">;
  readonly kernelHasWireGuard: () => Promise<boolean>;
  /** The userspace daemon's unit. */
  readonly daemon: {
    isRunning(): Promise<boolean>;
    start(signal: AbortSignal): Promise<void>;
    stop(signal: AbortSignal): Promise<void>;
  };
  readonly logger: Logger;
}

/** Chooses the WireGuard implementation, and returns the mesh interface that uses it. */
export async function openMeshInterface(options: MeshInterfaceOptions): Promise<MeshInterface> {
  const { kernel, userspace, link, daemon, logger } = options;
  const situation = await observe(options);
  const implementation = chooseImplementation(situation);
  logger.info("mesh implementation chosen", { implementation, ...situation });
  if (implementation === "userspace") {
    return {
      implementation,
      device: userspace,
      ensure: (signal) => daemon.start(signal),
      remove: (signal) => daemon.stop(signal),
    };
  }
  return {
    implementation,
    device: kernel,
    ensure: async () => {
      if (!(await kernel.list()).includes(MESH_INTERFACE)) await link.addWireGuard(MESH_INTERFACE);
    },
    remove: () => kernel.remove(MESH_INTERFACE),
  };
}

async function observe({
  kernel,
  kernelHasWireGuard,
  daemon,
  logger,
}: MeshInterfaceOptions): Promise<MeshSituation> {
  const isInUserspace = await daemon.isRunning();
  try {
    const isInKernel = (await kernel.list()).includes(MESH_INTERFACE);
    return { isInKernel, isInUserspace, kernelHasWireGuard: await kernelHasWireGuard() };
  } catch (error) {
    // Fall back to userspace, because throwing here would leave the node without a mesh.
    logger.warn("could not check the kernel for WireGuard support", { error: describeError(error) });
    return { isInKernel: false, isInUserspace, kernelHasWireGuard: false };
  }
}
