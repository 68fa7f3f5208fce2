import { dirname } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { KubernetesState, Retiring } from "@cluster-os/api";
import { ringKeyNumber } from "@cluster-os/admission";
import { describeDiagnostic, type NodeProtocol, type NodeProtocolInput } from "@cluster-os/formation";
import { timeFlushes } from "@cluster-os/hardware";
import { nodeName } from "@cluster-os/identity";
import { WireGuardKeyFiles } from "@cluster-os/identity/drivers";
import { openNetwork, type Network } from "@cluster-os/membership/drivers";
import { isUnderlayInterface } from "@cluster-os/mesh/drivers";
import { Loop } from "@cluster-os/reconcile/drivers";
import { describeError } from "@cluster-os/std";
import { readFileIfExists } from "@cluster-os/std/drivers";
import type { DaemonOptions } from "./daemon-options.ts";
import {
  DEFAULT_GOSSIP_PORT,
  describeHost,
  describeMachine,
  type HostState,
  type Role,
} from "./protocol/description.ts";
import { NodeAddons } from "./addons/node-addons.ts";
import { FirewallPart } from "./firewall/firewall-part.ts";
import { readSubnets, readUnderlayLinks } from "./host/machine.ts";
import { departureOf } from "./departure/of-machine.ts";
import { setClusterAside } from "./departure/dissolution.ts";
import { endWork } from "./departure/end-of-work.ts";
import { KubernetesPart } from "./kubernetes-part.ts";
import { localAnswers } from "./local-api/answers.ts";
import { serveLocalApi, type LocalApiAnswers } from "./local-api/server.ts";
import { Loops } from "./loops.ts";
import { renderMetrics } from "./local-api/metrics.ts";
import { MeshKeys } from "./mesh/keys.ts";
import { MESH_INTERFACE } from "./mesh/interface.ts";
import { PathSelector } from "./mesh/path-selector.ts";
import { pathPeers } from "./mesh/view.ts";
import { FlushWatch } from "./protocol/flush-watch.ts";
import { openProtocol } from "./protocol/open.ts";
import { ProtocolDriver, type OuterEffect, type ProtocolOutlets } from "./protocol/driver.ts";
import { startRehearsal } from "./protocol/rehearsal.ts";
import { SelfPortrait } from "./protocol/self-portrait.ts";
import { StateFile } from "./protocol/state-file.ts";
import { SubnetWatch } from "./protocol/subnet-watch.ts";
import { otherClustersOf, trustOf } from "./protocol/trust.ts";
import { Monitoring } from "./monitoring/monitoring.ts";
import { View } from "./view.ts";

/** Each is said once of a member; the counters of `status` have how often. */
const MISCONDUCT = {
  news: "dropped gossip from a member: its updates about other members have invalid signatures",
  fact: "dropped a record from a member: its signature is invalid",
  forged: "dropped forged messages that claim to come from this member",
} as const;

/** The mesh and the firewall are checked at least this often, so that outside changes are repaired within a minute. */
const LONGEST_REPAIR_MS = 40_000;

/** After these this machine does nothing more for the cluster. */
const END_WORK: readonly string[] = ["revoked", "identity-yielded", "dissolved"];

/**
 * One machine's bootstrap, put together: the protocol, and the loops that make the machine what the protocol says it is.
 * Each loop looks at the whole state, so the order in which they run does not matter.
 */
export class Daemon implements AsyncDisposable {
  readonly #options: DaemonOptions;
  readonly #resources = new AsyncDisposableStack();
  readonly #protocol: NodeProtocol;
  readonly #view: View;
  readonly #stateFile: StateFile;
  readonly #kubernetes: KubernetesPart;
  readonly #firewall: FirewallPart;
  readonly #meshKeys: MeshKeys;
  #driver!: ProtocolDriver;
  #answers!: LocalApiAnswers;
  #network: Network | undefined;
  #loops: Loops | undefined;
  #meshMtu: number | undefined;
  readonly #portrait: SelfPortrait;
  readonly #flushes: FlushWatch;
  #host: HostState = { flushes: undefined, links: readUnderlayLinks() };

  private constructor(options: DaemonOptions, state: Uint8Array | undefined) {
    const { keys, rng, clock } = options;
    this.#options = options;
    this.#portrait = new SelfPortrait(options);
    this.#flushes = new FlushWatch({
      measure: (enoughMs) => timeFlushes(dirname(options.settings.identityFolder), enoughMs),
      patience: options.config.patience ?? 1,
      clock,
    });
    this.#meshKeys = new MeshKeys({
      nodeId: keys.identity.nodeId,
      current: keys.wireguard,
      files: new WireGuardKeyFiles(options.settings.identityFolder, rng, () => clock.wallTime()),
      onAnnounced: () => this.#tell(),
      onSwitched: () => this.#loops?.mesh.poke(),
      logger: options.logger.child({ part: "mesh" }),
    });
    const told = {
      role: undefined,
      kubernetes: this.#portrait.kubernetes,
      keys: this.#meshKeys.described(),
      host: this.#host,
    };
    this.#protocol = openProtocol(options, describeMachine(options, told), state);
    this.#view = new View(this.#protocol);
    this.#stateFile = new StateFile({ path: options.settings.protocolStatePath, logger: options.logger });
    this.#firewall = new FirewallPart({
      machine: options,
      protocol: this.#protocol,
      view: this.#view,
      feed: (input) => this.#driver.feed(input),
      onChange: () => this.#loops?.firewall.poke(),
    });
    this.#kubernetes = this.#resources.use(
      new KubernetesPart({
        ...options,
        view: this.#view,
        meshMtu: () => this.#meshMtu,
        onState: (reached, epoch) => this.#tellState(reached, epoch),
        onJoined: (epoch) => this.#driver.feed({ kind: "joined", epoch }),
        keepAuthority: (seed) =>
          this.#driver.feed(seed ? { kind: "authority", seed } : { kind: "forget-authority" }),
        publishRoles: async ({ epoch, servers, decidedAt }) => {
          await this.#driver.feed({ kind: "roles", epoch, servers, decidedAt });
          this.#loops?.pokeMembers();
        },
        trust: trustOf(this.#protocol, {
          feed: (input) => this.#driver.feed(input),
          changed: () => this.#membersChanged(),
        }),
        otherClusters: otherClustersOf(this.#protocol, { feed: (input) => this.#driver.feed(input) }),
        patience: options.config.patience ?? 1,
        metrics: async () => renderMetrics(await this.#answers.status()),
      }),
    );
  }

  static async start(options: DaemonOptions): Promise<Daemon> {
    const state = await readFileIfExists(options.settings.protocolStatePath);
    const daemon = new Daemon(options, state && new Uint8Array(state));
    await daemon.#firewall.load();
    await daemon.#start();
    return daemon;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#resources.disposeAsync();
  }

  async #start(): Promise<void> {
    const { clock, logger, steps } = this.#options;
    const network = this.#resources.use(
      await openNetwork({
        port: this.#options.config.gossipPort ?? DEFAULT_GOSSIP_PORT,
        logger: logger.child({ part: "network" }),
        callers: this.#protocol,
        isWanted: (name) => isUnderlayInterface(name),
        onDatagram: (from, bytes, byStream) =>
          void this.#driver.feed({ kind: "datagram", from, bytes, byStream }),
      }),
    );
    this.#network = network;
    const outlets: ProtocolOutlets = {
      stateFile: this.#stateFile,
      send: ({ to, bytes, byStream }) => network.send(to, bytes, { byStream }),
      multicast: (bytes) => network.multicast(bytes),
      notify: (effect) => this.#notify(effect),
    };
    this.#driver = new ProtocolDriver({ protocol: this.#protocol, outlets, clock, logger });
    this.#resources.use(this.#driver);
    steps.reach("searching");
    this.#resources.use(startRehearsal(this.#options));
    this.#loops = this.#resources.use(
      new Loops({
        machine: this.#options,
        view: this.#view,
        meshKeys: this.#meshKeys,
        firewall: this.#firewall.controller,
        kubernetes: this.#kubernetes,
        onMeshUp: (mtu) => this.#meshIsUp(mtu),
        meshMtu: () => this.#meshMtu,
      }),
    );
    this.#resources.use(await this.#localApi());
    await this.#driver.feed({ kind: "wake" });
    this.#startWatches();
  }

  /** Starts the loops whose periods `timeoutScale` does not stretch. */
  #startWatches(): void {
    const { config, clock, rng, logger } = this.#options;
    const start = (
      name: string,
      everyMs: number,
      round: (signal: AbortSignal) => Promise<number | void>,
    ): void =>
      void this.#resources.use(
        new Loop({ name, everyMs, round, clock, rng, logger: logger.child({ part: name }) }),
      );
    const subnets = new SubnetWatch({
      read: readSubnets,
      isMember: () => this.#view.addressPlan !== undefined,
      onChange: (changed) => this.#driver.feed({ kind: "lan-subnets", ...changed }),
    });
    start("subnets", 1_000, () => subnets.round());
    start("disk", 60_000, async () => {
      const nextMs = await this.#flushes.round();
      this.#tellHost({ flushes: this.#flushes.history });
      return nextMs;
    });
    start("links", 2_000, () => Promise.resolve(this.#tellHost({ links: readUnderlayLinks() })));
    const paths = this.#pathSelector();
    start("path-choice", 2_000, (signal) => paths.round(signal));
    const parts = { firewall: this.#firewall, kubernetes: this.#kubernetes, view: this.#view };
    const addons = new NodeAddons({ machine: this.#options, ...parts });
    start("addons", 10_000 * (config.patience ?? 1), (signal) => addons.round(signal));
    if (this.#options.hasMonitoring) {
      const isMeshUp = () => this.#meshMtu !== undefined;
      const monitoring = this.#resources.use(new Monitoring({ machine: this.#options, ...parts, isMeshUp }));
      start("monitoring", 30_000, (signal) => monitoring.round(signal));
    }
    start("open-ports", 1_000, () => this.#firewall.syncPorts());
    start("mpi-peers", 2_000, () => this.#firewall.syncMpiPeers());
    start("front-door-ports", 2_000, () => this.#firewall.syncFrontDoor());
    if ((config.patience ?? 1) === 1) return;
    start("repair", LONGEST_REPAIR_MS, () => {
      this.#loops?.mesh.poke();
      this.#loops?.firewall.poke();
      return Promise.resolve();
    });
  }

  #pathSelector(): PathSelector {
    const { mesh, keys, ping, nudge, clock, logger } = this.#options;
    return new PathSelector({
      device: mesh.device,
      interfaceName: MESH_INTERFACE,
      links: () => this.#host.links,
      peers: () => (this.#meshMtu === undefined ? [] : pathPeers(this.#view, keys.identity.nodeId)),
      ping,
      nudge,
      clock,
      logger: logger.child({ part: "mesh" }),
    });
  }

  #notify(effect: OuterEffect): void {
    const { logger, steps } = this.#options;
    switch (effect.kind) {
      case "admitted":
        steps.reach("admitted");
        logger.info("this node was admitted to the cluster", {
          clusterId: effect.clusterId,
          index: effect.index,
          isFounder: effect.isFounder,
        });
        this.#loops?.firewall.poke();
        return this.#loops?.pokeMembers();
      case "application":
        this.#kubernetes.controlPlane.apply(effect.applicant.nodeId, effect.applicant.hasJoinKey);
        return this.#loops?.controlPlane.poke();
      case "epoch":
        logger.info("chose the node that initializes Kubernetes", {
          epoch: effect.epoch,
          initialiser: effect.initialiser,
        });
        return this.#loops?.pokeMembers();
      case "established":
        steps.reach("established");
        logger.info("the cluster is established", { epoch: effect.established.epoch });
        this.#loops?.time.poke();
        return this.#loops?.pokeMembers();
      case "member-changed":
        logger.info("a member's state changed", {
          node: nodeName(effect.member.nodeId),
          status: effect.member.status,
          was: effect.previous,
        });
        return this.#loops?.pokeMembers();
      case "ring-key":
        return logger.info("the ring key changed", {
          newest: ringKeyNumber(effect.ringKey.newest),
          stage: effect.ringKey.stage,
          isHeld: effect.ringKey.held >= effect.ringKey.newest,
        });
      case "diagnostic":
        logger.warn(describeDiagnostic(effect.diagnostic), { diagnostic: effect.diagnostic.kind });
        if (END_WORK.includes(effect.diagnostic.kind)) this.#endWork(effect.diagnostic.kind === "dissolved");
        return;
      case "misconduct":
        return logger.warn(MISCONDUCT[effect.what], { node: nodeName(effect.nodeId), from: effect.from });
      case "fact-learned":
        // It may have changed who is a member.
        return this.#loops?.pokeMembers();
      case "message":
        return this.#firewall.receive(effect.from, effect);
      default:
        effect satisfies never;
    }
  }

  #membersChanged(): void {
    this.#loops?.pokeMembers();
    this.#loops?.controlPlane.poke();
  }

  /** This machine is no member any more. It goes on only to say so, on its local API; or as a machine that looks for a cluster. */
  #endWork(isDissolved: boolean): void {
    const { mesh, logger } = this.#options;
    const work = {
      stopLoops: () => this.#stopLoops(),
      haltKubernetes: (signal: AbortSignal) =>
        isDissolved ? this.#kubernetes.abandon(signal) : this.#kubernetes.halt(signal),
      stopMesh: (signal: AbortSignal) => {
        this.#meshMtu = undefined;
        return mesh.remove(signal);
      },
      ...(isDissolved && { goOver: () => this.#goOver() }),
      logger,
    };
    const stopping = new AbortController();
    // After whatever this effect is part of.
    const ended = Promise.resolve().then(() => endWork(work, stopping.signal));
    this.#resources.defer(async () => {
      stopping.abort(new Error("bootstrap is stopping"));
      await ended;
    });
  }

  /** The cluster is forgotten last: until then a restart begins with the end of work again. */
  async #goOver(): Promise<void> {
    const { settings, onDissolution, logger } = this.#options;
    const { clusterId = "" } = this.#protocol.status;
    const folder = await setClusterAside(settings, clusterId);
    await this.#driver.feed({ kind: "forget-cluster" });
    logger.warn("searching for the cluster that this node's cluster merged into", {
      clusterId,
      setAside: folder,
    });
    onDissolution();
  }

  async #stopLoops(): Promise<void> {
    await this.#loops?.[Symbol.asyncDispose]();
  }

  #meshIsUp(mtu: number): void {
    if (this.#meshMtu === undefined) this.#options.steps.reach("mesh up");
    this.#meshMtu = mtu;
    this.#loops?.kubernetes.poke();
    this.#loops?.time.poke();
  }

  #tellState(state: KubernetesState, epoch: number): void {
    this.#portrait.kubernetes = { state, epoch };
    this.#tell();
  }

  #tellHost(change: Partial<HostState>): void {
    const before = describeHost(this.#options, this.#host);
    this.#host = { ...this.#host, ...change };
    const after = describeHost(this.#options, this.#host);
    if (isDeepStrictEqual(before, after)) return;
    this.#options.logger.info("disk or network state changed", after);
    this.#tell();
  }

  #tell(): void {
    const description = this.#portrait.news(this.#role(), this.#meshKeys.described(), this.#host);
    if (!description) return;
    void this.#driver.feed({ kind: "describe", description });
    if (this.#portrait.kubernetes.state === "ready") this.#loops?.controlPlane.poke();
  }

  #role(): Role | undefined {
    if (this.#view.selfIndex === undefined) return undefined;
    return this.#kubernetes.role;
  }

  async #localApi(): Promise<AsyncDisposable> {
    const { settings, logger } = this.#options;
    const parts = {
      machine: this.#options,
      protocol: this.#protocol,
      view: this.#view,
      kubernetes: this.#kubernetes,
      firewall: this.#firewall.controller,
      feed: (input: NodeProtocolInput) => this.#driver.feed(input),
      stopLoops: () => this.#stopLoops(),
    };
    const retire = (how: Retiring | undefined): void => {
      this.#portrait.retiring = how;
      this.#tell();
    };
    const departure = departureOf({ ...parts, retire });
    this.#answers = localAnswers({
      ...parts,
      departure,
      stateFile: this.#stateFile,
      meshMtu: () => this.#meshMtu,
      pathProblem: () => this.#loops?.pathProblem,
      interfaces: () => this.#network?.interfaces().map(({ name }) => name) ?? [],
      membersChanged: () => this.#membersChanged(),
    });
    const served = await serveLocalApi({
      sockets: settings.sockets,
      answers: this.#answers,
      logger: logger.child({ part: "local-api" }),
    });
    // Its end is the end of this process, which begins anew after a failure.
    void departure
      .resume(new AbortController().signal)
      .catch((error: unknown) => logger.error("departure failed", { error: describeError(error) }));
    return served;
  }
}
