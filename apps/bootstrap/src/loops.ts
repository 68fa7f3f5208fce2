import { networkInterfaces } from "node:os";
import { lookAtPath } from "@cluster-os/mesh";
import { Loop, whenChanged } from "@cluster-os/reconcile/drivers";
import { ApiAccessController } from "./api-access/controller.ts";
import type { DaemonOptions } from "./daemon-options.ts";
import { DEFAULT_WIREGUARD_PORT } from "./protocol/description.ts";
import type { FirewallController } from "./firewall/firewall-controller.ts";
import type { KubernetesPart } from "./kubernetes-part.ts";
import { underlayAddresses } from "./host/machine.ts";
import { MeshController } from "./mesh/controller.ts";
import type { MeshKeys } from "./mesh/keys.ts";
import { MESH_INTERFACE } from "./mesh/interface.ts";
import { meshPeers, meshView } from "./mesh/view.ts";
import { TimeController } from "./time/time-controller.ts";
import { UnderlayWatch } from "./mesh/underlay-watch.ts";
import { PathWatch } from "./mesh/path-watch.ts";
import type { View } from "./view.ts";

export interface LoopsOptions {
  readonly machine: DaemonOptions;
  readonly view: View;
  readonly meshKeys: MeshKeys;
  readonly firewall: FirewallController;
  readonly kubernetes: KubernetesPart;
  /** Told in every round in which the mesh interface is up, with its MTU in bytes. */
  readonly onMeshUp: (mtu: number) => void;
  /** The mesh's MTU in bytes; undefined until the mesh is up. */
  readonly meshMtu: () => number | undefined;
}

/** The loops of one machine's bootstrap, each of which keeps one part of the machine as the protocol says it is to be. */
export class Loops implements AsyncDisposable {
  readonly mesh: Loop;
  readonly underlay: Loop;
  readonly paths: Loop;
  readonly meshKeys: Loop;
  readonly firewall: Loop;
  readonly kubernetes: Loop;
  readonly controlPlane: Loop;
  readonly snapshots: Loop;
  readonly upgrade: Loop;
  readonly time: Loop;
  readonly #apiAccess: Loop;
  readonly #registries: Loop;
  readonly #images: Loop;
  readonly #names: Loop;
  readonly #peers: Loop;
  readonly #pathWatch: PathWatch;

  constructor(options: LoopsOptions) {
    const { machine, view, meshKeys, firewall, kubernetes } = options;
    const { clock, rng, logger, config } = machine;
    // On slow machines each round takes long; without longer pauses there would be time for nothing else.
    const patience = config.patience ?? 1;
    this.#pathWatch = pathWatch(options, () => this.mesh.poke());
    const mesh = meshController(options, this.#pathWatch);
    const underlay = underlayWatch(options, () => this.mesh.poke());
    const time = timeController(options);
    kubernetes.clocks.onFounding((signal) => time.beforeFounding(signal));
    const loop = (
      name: string,
      everyMs: number,
      round: (signal: AbortSignal) => Promise<number | void>,
    ): Loop =>
      new Loop({
        name,
        everyMs: everyMs * patience,
        round,
        clock,
        rng,
        logger: logger.child({ part: name }),
      });
    this.mesh = loop("mesh", 10_000, (signal) => mesh.round(signal));
    this.#names = loop("names", 10_000, async () => {
      if (!view.isLoaded) return 200;
      await machine.names.keep(view.nodeAddresses());
    });
    // Most news of members is nothing to the mesh, whose round starts programs: at a new ring key every member has some.
    const self = machine.keys.identity.nodeId;
    const peers = () => [meshView(view, self), meshPeers(view, self)];
    this.#peers = loop(
      "peers",
      60_000,
      whenChanged(peers, () => {
        this.mesh.poke();
        this.#names.poke();
      }),
    );
    this.underlay = loop("underlay", 1_500, () => underlay.round());
    this.paths = loop("paths", 15_000, (signal) => this.#pathWatch.round(signal));
    this.meshKeys = loop("mesh-keys", 15_000, () => meshKeys.round());
    this.firewall = loop("firewall", 30_000, () => firewall.round());
    this.kubernetes = loop("kubernetes", 1_000, (signal) => kubernetes.round(signal));
    this.controlPlane = loop("control-plane", 2_000, (signal) => kubernetes.controlPlane.round(signal));
    const apiAccess = new ApiAccessController({ ...machine, patience });
    this.#apiAccess = loop("api-access", 2_000, (signal) => apiAccess.round(signal));
    this.#registries = loop("registries", 10_000, (signal) => kubernetes.images.configure(signal));
    this.#images = loop("images", 3_000, (signal) => kubernetes.images.import(signal));
    this.snapshots = loop("snapshots", 60_000, (signal) => kubernetes.snapshots.round(signal));
    this.upgrade = loop("upgrade", 5_000, (signal) => kubernetes.upgrade.lead(signal));
    this.time = loop("time", 60_000, async (signal) => {
      await kubernetes.clocks.look(signal);
      await time.round(signal);
      // While the machine is on its way, a clock that is off is what holds it up.
      if (kubernetes.state !== "ready" || time.isCatchingUp) return 5_000;
    });
  }

  /** What is wrong with the paths of the mesh, if anything is. */
  get pathProblem(): string | undefined {
    return this.#pathWatch.problem;
  }

  /** Who the members are, or what they do, has changed. */
  pokeMembers(): void {
    this.#peers.poke();
    this.kubernetes.poke();
  }

  /** Resolves once rounds under way have ended; safe to repeat. */
  async [Symbol.asyncDispose](): Promise<void> {
    const { mesh, underlay, paths, meshKeys, firewall, time } = this;
    const { kubernetes, controlPlane, snapshots, upgrade } = this;
    const all = [
      this.#apiAccess,
      this.#registries,
      this.#images,
      this.#names,
      this.#peers,
      mesh,
      underlay,
      paths,
      meshKeys,
      firewall,
      kubernetes,
      controlPlane,
      snapshots,
      upgrade,
      time,
    ];
    await Promise.all(all.map((loop) => loop[Symbol.asyncDispose]()));
  }
}

function meshController(
  { machine, view, meshKeys, onMeshUp }: LoopsOptions,
  paths: PathWatch,
): MeshController {
  const { mesh, link, keys, nudge, config, clock, logger } = machine;
  return new MeshController({
    mesh,
    link,
    key: () => meshKeys.current,
    nudge,
    listenPort: config.wireguardPort ?? DEFAULT_WIREGUARD_PORT,
    view: () => meshView(view, keys.identity.nodeId),
    mtuWithin: (allowed) => paths.mtuWithin(allowed),
    onUp: onMeshUp,
    clock,
    logger: logger.child({ part: "mesh" }),
  });
}

function underlayWatch({ machine, view }: LoopsOptions, onMoved: () => void): UnderlayWatch {
  const { keys, nudge, logger } = machine;
  return new UnderlayWatch({
    addresses: underlayAddresses,
    peers: () => meshPeers(view, keys.identity.nodeId).map(({ address }) => address),
    nudge,
    hasMesh: () => networkInterfaces()[MESH_INTERFACE] !== undefined,
    onMoved,
    logger: logger.child({ part: "mesh" }),
  });
}

function pathWatch({ machine, view, meshMtu }: LoopsOptions, onLimit: () => void): PathWatch {
  const { keys, ping, clock, logger } = machine;
  return new PathWatch({
    peers: () => meshPeers(view, keys.identity.nodeId),
    mtu: meshMtu,
    look: (address, bytes, signal) => lookAtPath(ping, address, bytes, signal),
    onLimit,
    clock,
    logger: logger.child({ part: "mesh" }),
  });
}

function timeController({ machine, view, kubernetes }: LoopsOptions): TimeController {
  const { chrony, keys, config, clock, logger } = machine;
  return new TimeController({
    chrony,
    self: keys.identity.nodeId,
    view,
    given: config.timeSources,
    clocks: {
      offsetsMs: () => kubernetes.clocks.offsets.map(({ offsetMs }) => offsetMs),
      now: () => clock.now(),
    },
    logger: logger.child({ part: "time" }),
  });
}
