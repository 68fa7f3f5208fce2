import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createGenesis } from "@cluster-os/admission";
import {
  APPLY_ROLES_ANNOTATION,
  clusterNodeObject,
  NAMESPACE,
  nodeIndexObject,
  QUARANTINED_LABEL,
  settingsOfFile,
} from "@cluster-os/api";
import type { NodeProtocol } from "@cluster-os/formation";
import {
  generateAgreementKey,
  generateIdentity,
  generateSigningKey,
  nodeName,
  type NodeId,
} from "@cluster-os/identity";
import { RESOURCES, type AnyObject, type Connection } from "@cluster-os/kube";
import type { Distribution } from "@cluster-os/kubernetes";
import type { Member } from "@cluster-os/membership";
import { seededRng, silentLogger, Timeouts, type Logger } from "@cluster-os/std";
import { ClusterSettings } from "../../src/cluster-settings.ts";
import { autopilotNodes } from "../../src/kubernetes/observe.ts";
import { autopilotPolicy } from "../../src/server/autopilot/policy.ts";
import { ControlPlane } from "../../src/server/control-plane.ts";
import { CLUSTER_CONFIGURATIONS, CLUSTER_NODES } from "../../src/server/kube.ts";
import { planIdentity, planMember } from "../../src/server/node-conditions.ts";
import { View } from "../../src/view.ts";

export const SERVER_RESOURCES = [...Object.values(RESOURCES), CLUSTER_NODES, CLUSTER_CONFIGURATIONS];
const INSTALLATION = { version: "0.2.0", digest: "test" };

/** Real control planes on simulated gossip, etcd and time. The first three nodes are servers. */
export class SimulatedServers implements AsyncDisposable {
  readonly nodeIds: NodeId[];
  readonly registrationRequests: NodeId[] = [];
  readonly warnings: string[] = [];
  /** The names of the nodes that were removed from Kubernetes. */
  readonly removed: string[] = [];
  now = 0;
  /** How often a server has iterated over all admitted nodes. */
  scans = 0;
  readonly #rng = seededRng(1);
  readonly #authority = generateSigningKey(this.#rng);
  readonly #resources = new AsyncDisposableStack();
  readonly #genesis;
  readonly #maxServers: 3 | 5;
  #members: readonly Member[];

  constructor(size: number, maxServers: 3 | 5 = 3) {
    this.#maxServers = maxServers;
    const rng = this.#rng;
    this.nodeIds = Array.from({ length: size }, () => generateIdentity(rng).nodeId);
    this.#members = this.nodeIds.map((nodeId) => memberOf(nodeId, "alive"));
    const key = generateAgreementKey(rng).publicKey;
    this.#genesis = createGenesis({
      founders: this.servers.map((nodeId, at) => ({
        nodeId,
        index: at + 1,
        sealingKey: key,
        wireguardKey: key,
      })),
      servers: this.servers,
      addressPlan: { mesh: "10.86.0.0/16", pods: "10.112.0.0/12", services: "10.87.0.0/16" },
      authority: this.#authority,
      ringKey: { id: 1, key: new Uint8Array(32).fill(7) },
      createdAt: 0,
      rng,
    });
  }

  get servers(): NodeId[] {
    return this.nodeIds.slice(0, 3);
  }

  /**
   * The objects that exist before any server leads. Those of the sixth and later nodes are complete, and their indexes are
   * quarantined so that the leader does not apply their RBAC rules. That saves 8,000 requests with 1,000 nodes.
   */
  get initialObjects(): Record<string, readonly AnyObject[]> {
    const complete = this.nodeIds.slice(5);
    const configMap = (namespace: string, name: string, data: Record<string, string>) => ({
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { namespace, name },
      data,
    });
    return {
      configmaps: [
        configMap(NAMESPACE, "cluster-os-installed", INSTALLATION),
        configMap("kube-system", "coredns", { Corefile: ".:53 {\n    errors\n    reload\n}\n" }),
        ...complete.map((nodeId, at) => {
          const index = nodeIndexObject(at + 6, nodeId);
          return { ...index, metadata: { ...index.metadata, labels: { [QUARANTINED_LABEL]: "true" } } };
        }),
      ],
      nodes: this.nodeIds.map((nodeId, at) => ({
        apiVersion: "v1",
        kind: "Node",
        metadata: { name: nodeName(nodeId) },
        ...(at >= 5 && { spec: { podCIDR: "10.112.0.0/24" } }),
      })),
      clusternodes: complete.map(evaluatedClusterNode),
    };
  }

  setStatus(nodeId: NodeId, status: Member["status"]): void {
    this.forget(nodeId);
    this.#members = [...this.#members, memberOf(nodeId, status)];
  }

  /** As after a restart of the whole cluster, during which these nodes stay off. */
  forget(...nodeIds: NodeId[]): void {
    this.#members = this.#members.filter(({ nodeId }) => !nodeIds.includes(nodeId));
  }

  async start(self: NodeId, connection: Connection) {
    const directory = await mkdtemp(join(tmpdir(), "control-plane-"));
    this.#resources.defer(() => rm(directory, { recursive: true }));
    const stopping = new AbortController();
    this.#resources.defer(() => stopping.abort());
    const [kubeconfigPath, manifestsPath] = [
      join(directory, "kubeconfig"),
      join(directory, "manifests.json"),
    ];
    await writeFile(kubeconfigPath, kubeconfigOf(connection));
    await writeFile(manifestsPath, JSON.stringify({ ...INSTALLATION, objects: [] }));
    const logger: Logger = {
      ...silentLogger,
      warn: (message, fields) => void this.warnings.push(`${message} ${JSON.stringify(fields)}`),
      child: () => logger,
    };
    const path = join(directory, "settings.json");
    const settings = await ClusterSettings.open({
      path,
      seed: settingsOfFile({ maxServers: this.#maxServers }),
      logger,
    });
    const view = new View(this.#protocol());
    const noop = (): Promise<void> => Promise.resolve();
    const host = { isReady: true, mayRollBack: false };
    const distribution = {
      name: "k3s",
      issueKubeconfig: noop,
      adminKubeconfig: () => kubeconfigPath,
      nameservers: () => Promise.resolve(["192.0.2.1"]),
      removeMember: (name: string) => Promise.resolve(void this.removed.push(name)),
    };
    const controlPlane = new ControlPlane({
      distribution: distribution as unknown as Distribution,
      view,
      self,
      kubeconfigPath,
      manifestsPath,
      mayRollBack: () => Promise.resolve(host.mayRollBack),
      isReady: () => host.isReady,
      requestRegistration: (nodeId) => Promise.resolve(void this.registrationRequests.push(nodeId)),
      trust: {
        genesis: () => this.#genesis,
        authoritySeed: () => this.#authority.seed,
        admissions: () => [],
        dissolutions: () => [],
        ringKey: () => undefined,
        activeJoinKey: () => undefined,
        isMember: (nodeId) => this.nodeIds.includes(nodeId),
        admit: (nodeId) => Promise.resolve(void this.nodeIds.push(nodeId)),
        revoke: noop,
        setJoinKey: noop,
        publish: noop,
      },
      settings,
      otherClusters: { discovered: () => [], announce: noop, dissolve: noop },
      timeouts: Timeouts.DEFAULT,
      autopilot: {
        policy: () => autopilotPolicy(settings.current, Timeouts.DEFAULT),
        isZoneAware: () => true,
        etcdMembers: () =>
          Promise.resolve(
            this.servers.map((id) => ({
              id,
              name: nodeName(id),
              address: "",
              isLearner: false,
              healthy: view.find(id)?.member.status === "alive",
            })),
          ),
        nodes: () => autopilotNodes(view),
        nodeIdOf: (name) => this.servers.find((nodeId) => nodeName(nodeId) === name),
        known: () => ({ epoch: 0, servers: this.servers }),
        publish: noop,
      },
      clock: { now: () => this.now, wallTime: () => 1_800_000_000_000 + this.now },
      rng: this.#rng,
      logger,
    });
    const round = (): Promise<void> => controlPlane.round(stopping.signal);
    return { controlPlane, settings, host, round, stop: () => stopping.abort() };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#resources.disposeAsync();
  }

  /** Returns the subset of the protocol that a {@link View} reads. */
  #protocol(): NodeProtocol {
    const { nodeIds } = this;
    const roster = {
      get revision() {
        return nodeIds.length;
      },
      entries: () => {
        this.scans += 1;
        return nodeIds.map((nodeId, at) => ({ nodeId, index: at + 1 }));
      },
      indexOf: (nodeId: NodeId) => nodeIds.indexOf(nodeId) + 1 || undefined,
      isRevoked: () => false,
      revoked: () => [],
    };
    const status = { established: { epoch: 1 } };
    const fixed = { genesis: this.#genesis, servers: this.servers, joinKeyIds: [] };
    return { ...fixed, status, roster, members: () => this.#members } as unknown as NodeProtocol;
  }
}

function memberOf(nodeId: NodeId, status: Member["status"]): Member {
  const description = { roles: ["server"], kubernetes: { state: "ready", epoch: 1 } };
  return { nodeId, status, description } as unknown as Member;
}

function evaluatedClusterNode(nodeId: NodeId): AnyObject {
  const object = clusterNodeObject(nodeName(nodeId));
  const common = { observedGeneration: 1, lastTransitionTime: "2026-01-01T00:00:00Z" };
  const conditions = [
    { type: "Member", ...planMember({ hasLeft: false }), ...common },
    { type: "IdentityVerified", ...planIdentity(nodeId, nodeId), ...common },
  ];
  const metadata = { ...object.metadata, annotations: { [APPLY_ROLES_ANNOTATION]: "true" } };
  return { ...object, metadata, status: { nodeID: nodeId, conditions } };
}

function kubeconfigOf({ server, ca, credentials }: Connection): string {
  const user =
    credentials && "cert" in credentials
      ? { "client-certificate-data": btoa(credentials.cert), "client-key-data": btoa(credentials.key) }
      : { token: "test" };
  return JSON.stringify({
    "current-context": "test",
    contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
    clusters: [{ name: "test", cluster: { server, ...(ca && { "certificate-authority-data": btoa(ca) }) } }],
    users: [{ name: "test", user }],
  });
}
