import { nodeName, type AgreementKey, type NodeId } from "@cluster-os/identity";
import {
  meshAddress,
  desiredMesh,
  planDevice,
  planLink,
  type DesiredMesh,
  WireGuardError,
  type DeviceState,
} from "@cluster-os/mesh";
import type { LinkDriver } from "@cluster-os/mesh/drivers";
import { CHANGE_FIELD, type Clock, type Logger } from "@cluster-os/std";
import { MESH_INTERFACE, type MeshInterface } from "./interface.ts";
import type { MeshView } from "./view.ts";

export interface MeshControllerOptions {
  readonly mesh: MeshInterface;
  readonly link: Pick<LinkDriver, "observe" | "act" | "meshMtu">;
  /** Returns the key in use, which changes with a rotation. */
  readonly key: () => AgreementKey;
  /** Sends a packet to each mesh address, which triggers the handshakes after a key change. */
  readonly nudge: (addresses: readonly string[]) => Promise<void>;
  readonly listenPort: number;
  /** Undefined until this node is a member. */
  readonly view: () => MeshView | undefined;
  /** Returns the mesh's MTU in bytes, given the largest one that the host's interfaces allow. */
  readonly mtuWithin: (allowed: number) => number;
  readonly onUp: (mtu: number) => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Reconciles the mesh interface with the members and their indexes. It applies only the differences. */
export class MeshController {
  readonly #options: MeshControllerOptions;
  /** The last applied state. It distinguishes an endpoint that gossip changed from one to which WireGuard roamed. */
  #previous: DesiredMesh | undefined;
  readonly #unproven = new Set<NodeId>();

  constructor(options: MeshControllerOptions) {
    this.#options = options;
  }

  async round(signal: AbortSignal): Promise<void> {
    const { mesh, link, view, key, nudge, listenPort, mtuWithin, clock, logger } = this.#options;
    const seen = view();
    if (!seen) return;
    this.#logUnproven(seen.unproven);
    const { privateKey, publicKey } = key();
    const desired = desiredMesh({ ...seen, privateKey, publicKey, listenPort });
    const change = planDevice(await this.#observe(signal), desired, clock.wallTime(), this.#previous);
    if (change) {
      await mesh.device.configure(MESH_INTERFACE, change);
      logger.info("mesh peers changed", {
        [CHANGE_FIELD]: "mesh",
        changes: change.peers.map(({ kind }) => kind),
      });
      if (change.privateKey) await nudge(seen.peers.map(({ index }) => meshAddress(seen.addressPlan, index)));
    }
    this.#previous = desired;
    const mtu = mtuWithin(await link.meshMtu());
    const actions = planLink(await link.observe(MESH_INTERFACE), { ...seen, mtu });
    for (const action of actions) await link.act(MESH_INTERFACE, action);
    if (actions.length > 0)
      logger.info("mesh interface changed", {
        [CHANGE_FIELD]: "mesh",
        actions: actions.map(({ kind }) => kind),
      });
    this.#options.onUp(mtu);
  }

  /** Logs each of these members once, although every pass reports them. */
  #logUnproven(nodeIds: readonly NodeId[]): void {
    for (const nodeId of nodeIds) {
      if (this.#unproven.has(nodeId)) continue;
      this.#unproven.add(nodeId);
      this.#options.logger.warn(
        "a member announced a WireGuard key without valid proof of ownership; not adding it to the mesh",
        { node: nodeName(nodeId) },
      );
    }
  }

  /** Reads the device, after creating it if the read fails. */
  async #observe(signal: AbortSignal): Promise<DeviceState> {
    const { mesh } = this.#options;
    try {
      return await mesh.device.get(MESH_INTERFACE);
    } catch (error) {
      if (!(error instanceof WireGuardError)) throw error;
      await mesh.ensure(signal);
      return mesh.device.get(MESH_INTERFACE);
    }
  }
}
