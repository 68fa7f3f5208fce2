import type { Server } from "node:http";
import { isDeepStrictEqual } from "node:util";
import {
  CLUSTER_CONFIGURATION_NAME,
  ClusterConfigurationSpecSchema,
  enabledReceivers,
  MONITORING_PORTS,
  OVERVIEW_PATH,
  parseOverview,
  type AlertTestReport,
  type ClusterOverview,
} from "@cluster-os/api";
import { nodeName } from "@cluster-os/identity";
import { waitFor, writeFileAtomic } from "@cluster-os/std/drivers";
import { MESH_INTERFACE } from "../mesh/interface.ts";
import type { ModuleContext } from "../module.ts";
import { PeerApiError } from "../peer-api/protocol.ts";
import type { ControlPlane } from "../server/control-plane.ts";
import { CLUSTER_CONFIGURATIONS } from "../server/kube.ts";
import type { View } from "../view.ts";
import { Alerting, type MonitoringServer } from "./alerts/alerting.ts";
import { bootAgeMs } from "./boot-age.ts";
import { getText, serve, type Routes } from "./http.ts";
import { alertingMetrics, hubMetrics, meshMetrics, serviceMetrics } from "./metrics.ts";
import type { NodeWatch } from "./nodes/node-watch.ts";
import { describeAlerts, describeServices } from "./overview.ts";
import { readPodTargets } from "./read-cluster.ts";
import { liveProbes, ServiceProbes } from "./service-probes.ts";
import { judgeServices, type ServiceObservation } from "./service-problems.ts";
import { ServiceWatch } from "./service-watch.ts";
import { nodeTargets, type TargetGroup } from "./targets.ts";
import { applyNodeExporter, isInstalled, PROMETHEUS, reservePorts } from "./units.ts";

/** kubeadm and k3s both serve etcd's metrics here. */
const ETCD_METRICS = "http://127.0.0.1:2381/metrics";
const TIMEOUT_MS = 10_000;
/** After a start, Kubernetes has the CPU to itself for at most this long. */
const HEAD_START_MS = 120_000;
/** An older observation of the services counts as unknown, so that a stuck pass cannot hide an outage for two minutes. */
const OBSERVATION_LIFE_MS = 100_000;
/** The period while a service has a problem, so that its end shows soon. */
const BUSY_MS = 10_000;
/** Any pod can request the targets, and must not load the API that way. */
const TARGETS_LIFE_MS = 10_000;

export interface MonitoringOptions {
  readonly daemon: ModuleContext;
  readonly nodes: NodeWatch;
  readonly controlPlane: Pick<ControlPlane, "kube">;
  readonly view: View;
  readonly describeBackups: () => string;
  readonly isReady: () => boolean;
  readonly isMeshUp: () => boolean;
}

/** Runs this node's exporters and alerting, serves the list of all exporters, and keeps the overview for `status`. */
export class Monitoring implements Disposable {
  readonly #options: MonitoringOptions;
  readonly #serviceWatch: ServiceWatch;
  readonly #probes: ServiceProbes;
  readonly #startedAt: number;
  readonly #alerting: Alerting;
  #server: Server | undefined;
  #observation: (ServiceObservation & { readonly at: number }) | undefined;
  #overview: ClusterOverview | undefined;
  #pods: readonly TargetGroup[] = [];
  #podsReadAt = -Infinity;
  #failedQueries = 0;

  constructor(options: MonitoringOptions) {
    this.#options = options;
    const { daemon } = options;
    this.#serviceWatch = new ServiceWatch(daemon, () => daemon.clock.wallTime() - bootAgeMs());
    this.#probes = new ServiceProbes(liveProbes(daemon));
    this.#startedAt = options.daemon.clock.now();
    this.#alerting = new Alerting(options.daemon.timeouts);
  }

  /** Whether the servers run Prometheus, as far as this node knows. */
  get isOn(): boolean {
    return this.#overview?.alerts !== undefined;
  }

  /** This server's last observation of the services. Undefined before the first one, and when it is too old. */
  get observation(): ServiceObservation | undefined {
    const ageMs = this.#options.daemon.clock.now() - (this.#observation?.at ?? -Infinity);
    return ageMs < OBSERVATION_LIFE_MS ? this.#observation : undefined;
  }

  async round(signal: AbortSignal): Promise<number | void> {
    const { daemon, view, isReady, isMeshUp } = this.#options;
    const address = view.selfAddress;
    const isEarly = !isReady() && daemon.clock.now() - this.#startedAt < daemon.timeouts.ms(HEAD_START_MS);
    if (address === undefined || !isMeshUp() || isEarly) return 5000;
    this.#server ??= await serve(address, MONITORING_PORTS.discovery, this.#routes());
    this.#overview = this.#isServer
      ? await this.#observe(this.#monitoringServer()?.address, signal)
      : parseOverview(
          await this.#queryServer("/overview", signal).catch(() => undefined),
          daemon.clock.wallTime(),
        );
    if (this.#overview) await writeFileAtomic(OVERVIEW_PATH, JSON.stringify(this.#overview), { mode: 0o644 });
    await applyNodeExporter(address, signal);
    await this.#alerting.apply(this.#monitoringServer(), signal);
    const receivers = this.#overview?.receivers;
    if (receivers) await reservePorts(receivers.length > 0, signal);
    const { services, problems } = judgeServices(this.observation);
    const isBusy =
      Object.values(services).some((service) => service?.state !== "ready") ||
      problems.some(({ kind }) => kind === "api-down");
    if (this.#isServer && isBusy) return BUSY_MS;
  }

  async testAlerts(signal: AbortSignal): Promise<AlertTestReport> {
    const servers = this.#options.view.servers.map(nodeName).join(" or ");
    if (!this.#isServer)
      throw new PeerApiError(409, `only servers send alerts; run the command on ${servers}`);
    if (!this.#server) throw new PeerApiError(503, "this server is still starting; try again in two minutes");
    await this.#awaitSettings(signal);
    const server = this.#monitoringServer();
    if (!server || enabledReceivers(server.spec.alerts).length === 0)
      throw new PeerApiError(409, "alerts have no receiver; run `cluster-os alerts setup`");
    return this.#alerting.test(server, signal);
  }

  [Symbol.dispose](): void {
    this.#server?.close().closeAllConnections();
  }

  get #isServer(): boolean {
    return this.#options.view.isServer(this.#options.daemon.keys.identity.nodeId);
  }

  #monitoringServer(): MonitoringServer | undefined {
    const { view, daemon, controlPlane } = this.#options;
    const spec = daemon.clusterSettings.current;
    const address = view.selfAddress;
    if (address === undefined || !this.#isServer || !(spec.monitoring === true || spec.alerts))
      return undefined;
    const name = nodeName(daemon.keys.identity.nodeId);
    const others = new Set<string>(view.servers.map(nodeName).filter((one) => one !== name));
    const peers = view.nodeAddresses().flatMap((node) => (others.has(node.nodeName) ? node.address : []));
    return { name, address, peers: peers.sort(), spec, kube: controlPlane.kube };
  }

  /** Waits until a change that was just made has arrived. While the API is down, the saved settings apply. */
  async #awaitSettings(signal: AbortSignal): Promise<void> {
    const { daemon, controlPlane } = this.#options;
    const isCurrent = async (): Promise<boolean> => {
      const live = await controlPlane.kube
        ?.find(
          CLUSTER_CONFIGURATIONS,
          { name: CLUSTER_CONFIGURATION_NAME },
          { signal: this.#limited(signal) },
        )
        .catch(() => undefined);
      const spec = ClusterConfigurationSpecSchema.safeParse(live?.spec).data;
      return !spec || isDeepStrictEqual(spec.alerts, daemon.clusterSettings.current.alerts);
    };
    const timeoutMs = daemon.timeouts.ms(30_000);
    await waitFor(isCurrent, { what: "this server to apply spec.alerts", timeoutMs, everyMs: 500, signal });
  }

  #routes(): Routes {
    const { mesh, clock } = this.#options.daemon;
    return new Map<string, () => Promise<string | object>>([
      ["/targets", () => this.#targets()],
      ["/overview", async () => this.#overview ?? {}],
      [
        "/metrics/mesh",
        async () => meshMetrics((await mesh.device.get(MESH_INTERFACE)).peers, clock.wallTime()),
      ],
      ["/metrics/etcd", () => getText(ETCD_METRICS, this.#limited())],
      ["/metrics/alerting", async () => alertingMetrics(this.#alerting.problems)],
      ["/metrics/hub", async () => hubMetrics(this.observation?.services.hub)],
      [
        "/metrics/cluster",
        async () => this.#options.nodes.metrics() + serviceMetrics(judgeServices(this.observation).services),
      ],
    ]);
  }

  /** While the API is down, the nodes are still listed, with the pods that were last known. */
  async #targets(): Promise<readonly TargetGroup[]> {
    const { view, controlPlane, daemon } = this.#options;
    if (!this.#isServer)
      throw new Error("this node is a worker; run this on a server, which `cluster-os members` lists");
    const { kube } = controlPlane;
    if (kube && daemon.clock.now() - this.#podsReadAt > TARGETS_LIFE_MS) {
      this.#podsReadAt = daemon.clock.now();
      this.#pods = await readPodTargets(kube, this.#limited()).catch(() => this.#pods);
    }
    const addresses = new Map(view.nodeAddresses().map((node) => [node.nodeName, node.address]));
    const nodes = this.#options.nodes.expected().flatMap(({ nodeId }) => {
      const name = nodeName(nodeId);
      const address = addresses.get(name);
      return address === undefined ? [] : { name, address, isServer: view.isServer(nodeId) };
    });
    return [...nodeTargets(nodes), ...this.#pods];
  }

  async #observe(prometheus: string | undefined, signal: AbortSignal): Promise<ClusterOverview> {
    const { controlPlane, daemon } = this.#options;
    const { kube } = controlPlane;
    const failed = this.#options.nodes.failed();
    const reported = await this.#serviceWatch.read(kube, failed, this.#limited(signal));
    const services = await this.#probes.confirm(reported, signal);
    const { silentOperators } = this.#serviceWatch;
    this.#observation = { services, silentOperators, at: daemon.clock.now() };
    const alerts = prometheus === undefined ? undefined : await this.#alerts(prometheus, signal);
    const receivers = enabledReceivers(daemon.clusterSettings.current.alerts);
    const backups = services.storage && this.#options.describeBackups();
    return { at: daemon.clock.wallTime(), ...describeServices(services), backups, alerts, receivers };
  }

  async #alerts(address: string, signal: AbortSignal): Promise<string[] | undefined> {
    const name = nodeName(this.#options.daemon.keys.identity.nodeId);
    if (!isInstalled(PROMETHEUS)) return [`PrometheusMissing: run \`apt-get install prometheus\` on ${name}`];
    try {
      const response = await getText(
        `http://${address}:${MONITORING_PORTS.prometheus}/api/v1/alerts`,
        this.#limited(signal),
      );
      this.#failedQueries = 0;
      return describeAlerts(response);
    } catch {
      // It may be starting.
      if (++this.#failedQueries < 3) return this.#overview?.alerts;
      return [`PrometheusDown: see \`journalctl --unit=cluster-os-prometheus\` on ${name}`];
    }
  }

  async #queryServer(path: string, signal: AbortSignal): Promise<string | undefined> {
    const { view, daemon } = this.#options;
    const servers = view
      .members()
      .filter(({ member }) => member.status === "alive" && view.isServer(member.nodeId));
    const server = servers[Math.floor(daemon.rng.fraction() * servers.length)];
    return (
      server &&
      getText(`http://${server.meshAddress}:${MONITORING_PORTS.discovery}${path}`, this.#limited(signal))
    );
  }

  #limited(signal?: AbortSignal): AbortSignal {
    return this.#options.daemon.timeouts.signal(TIMEOUT_MS, signal);
  }
}
