/** An operator that is down cannot withdraw what it last reported, so the servers do. */
import {
  ClusterNode,
  currentStorageStatus,
  JupyterHub,
  JUPYTERHUB_OPERATOR_NAME,
  NAMESPACE,
  OPERATOR_NAME,
  SHARED_FILESYSTEM_CONDITIONS,
  SharedFilesystem,
  SLURM_OPERATOR_NAME,
  SlurmCluster,
  WORKSPACE_OPERATOR_NAME,
  type Condition,
  type ResourceDefinition,
} from "@cluster-os/api";
import { resourceOfDefinition, RESOURCES, when, type KubeClient, type KubeObject } from "@cluster-os/kube";
import type { Clock, Timeouts } from "@cluster-os/std";
import { ABSENT_REASONS, type Services } from "./overview.ts";
import { readServices } from "./read-cluster.ts";

/** A standby operator takes over well within this time. */
const OPERATOR_DOWN_MS = 25_000;

/** The conditions that each operator computes again when it starts. */
const SERVICES = [
  [WORKSPACE_OPERATOR_NAME, SharedFilesystem, SHARED_FILESYSTEM_CONDITIONS],
  [SLURM_OPERATOR_NAME, SlurmCluster, ["Ready", "ControllerAvailable", "StateReplicated", "FailoverReady"]],
  [JUPYTERHUB_OPERATOR_NAME, JupyterHub, ["Ready"]],
] as const;

type Unknown = Pick<Condition, "reason" | "message" | "lastTransitionTime">;
type Reported = KubeObject & { readonly status?: { readonly conditions?: readonly Condition[] } };

interface Target {
  readonly definition: ResourceDefinition;
  readonly name: string;
  readonly types: readonly string[];
}

interface Renewal {
  readonly renewTime: string;
  readonly seenAt: number;
  /** Whether it has changed while this process watched. */
  readonly isNew: boolean;
}

const STARTING = { reason: "Starting", message: "there is no report since the restart" };

/** Reads the state of the services, and never returns an old report as current. */
export class ServiceWatch {
  readonly #daemon: { readonly clock: Clock; readonly timeouts: Timeouts };
  /** When each operator's last renewal was first seen, by this node's monotonic clock, because clocks can differ. */
  readonly #renewals = new Map<string, Renewal>();
  readonly #bootedAt: () => number;
  #silentOperators: readonly string[] | undefined;
  #last: { readonly services: Services; readonly at: number } = { services: {}, at: 0 };

  /** @param bootedAt when this node started, in Unix milliseconds */
  constructor(
    daemon: { readonly clock: Clock; readonly timeouts: Timeouts },
    bootedAt: () => number = () => 0,
  ) {
    this.#daemon = daemon;
    this.#bootedAt = bootedAt;
  }

  /** The operators whose reports were out of date at the last read. Undefined if the API did not respond. */
  get silentOperators(): readonly string[] | undefined {
    return this.#silentOperators;
  }

  /** @param failed the nodes that gossip reports as failed */
  async read(
    kube: KubeClient | undefined,
    failed: readonly string[],
    signal: AbortSignal,
  ): Promise<Services> {
    const { clock, timeouts } = this.#daemon;
    const read = kube && (await this.#readCurrent(kube, failed, signal).catch(() => undefined));
    if (!read) this.#silentOperators = undefined;
    const nowMs = clock.wallTime();
    if (read) this.#last = { services: read, at: nowMs };
    const { storage, ...others } = read ?? this.#withoutApi();
    return {
      ...others,
      storage: storage && currentStorageStatus(storage, { failed, nowMs, timeoutScale: timeouts.scale }),
    };
  }

  async #readCurrent(kube: KubeClient, failed: readonly string[], signal: AbortSignal): Promise<Services> {
    const outages = new Map<string, Unknown>();
    for (const operator of [...SERVICES.map(([name]) => name), OPERATOR_NAME]) {
      const unknown = await this.#outage(kube, operator, signal);
      if (unknown) outages.set(operator, unknown);
    }
    // An older leader's RBAC rules do not allow the write. The next pass tries again.
    await markOutdated(kube, outages, failed, signal).catch(() => {});
    const { storage, slurm, hub } = await readServices(kube, signal);
    this.#silentOperators = [...outages.keys()];
    // A new operator repeats Ceph's last report for a while.
    const { observedAt } = storage ?? {};
    const isOld = observedAt !== undefined && Date.parse(observedAt) < this.#bootedAt();
    const oldReport = isOld ? { ...STARTING, lastTransitionTime: observedAt } : undefined;
    return {
      storage: withdrawn(storage, outages.get(WORKSPACE_OPERATOR_NAME) ?? oldReport),
      slurm: withdrawn(slurm, outages.get(SLURM_OPERATOR_NAME)),
      hub: withdrawn(hub, outages.get(JUPYTERHUB_OPERATOR_NAME)),
    };
  }

  #withoutApi(): Services {
    const { storage, slurm, hub } = this.#last.services;
    const lastTransitionTime = new Date(this.#last.at).toISOString();
    const conditions: Condition[] = [
      {
        type: "Ready",
        status: "Unknown",
        reason: "ApiDown",
        message: "the Kubernetes API is down",
        lastTransitionTime,
      },
    ];
    return {
      storage: storage && { nodes: storage.nodes ?? [], conditions },
      slurm: slurm && { conditions },
      hub: hub && { conditions },
    };
  }

  /** Undefined while the operator renews its Lease. */
  async #outage(kube: KubeClient, name: string, signal: AbortSignal): Promise<Unknown | undefined> {
    const { clock, timeouts } = this.#daemon;
    const renewTime = (await kube.find(RESOURCES.lease, { name, namespace: NAMESPACE }, { signal }))?.spec
      ?.renewTime;
    if (!renewTime) return undefined;
    const known = this.#renewals.get(name);
    const renewal =
      known?.renewTime === renewTime ? known : { renewTime, seenAt: clock.now(), isNew: known !== undefined };
    this.#renewals.set(name, renewal);
    const lastTransitionTime = new Date(renewTime).toISOString();
    if (clock.now() - renewal.seenAt >= timeouts.ms(OPERATOR_DOWN_MS))
      return { reason: "OperatorDown", message: `${name} is not running`, lastTransitionTime };
    const isOld = !renewal.isNew && Date.parse(renewTime) < this.#bootedAt();
    return isOld ? { ...STARTING, lastTransitionTime } : undefined;
  }
}

function isOutdated({ type, status, reason }: Condition, types: readonly string[]): boolean {
  return types.includes(type) && status !== "Unknown" && !ABSENT_REASONS.includes(reason);
}

function withdrawn<T extends { readonly conditions?: readonly Condition[] | undefined }>(
  status: T | undefined,
  unknown: Unknown | undefined,
): T | undefined {
  if (!status?.conditions || !unknown) return status;
  const conditions = status.conditions.map((one) =>
    isOutdated(one, ["Ready"]) ? { ...one, ...unknown, status: "Unknown" } : one,
  );
  return { ...status, conditions };
}

/** Writes only outages that this node has watched, because the others depend on its clock. */
async function markOutdated(
  kube: KubeClient,
  outages: ReadonlyMap<string, Unknown>,
  failed: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const targets = [
    ...SERVICES.map(([operator, definition, types]) => ({ operator, definition, name: "default", types })),
    // Only failed nodes, because the other operators take work away from a node that is not Ready.
    ...failed.map((name) => ({ operator: OPERATOR_NAME, definition: ClusterNode, name, types: ["Ready"] })),
  ];
  for (const target of targets) {
    const unknown = outages.get(target.operator);
    if (unknown?.reason === "OperatorDown") await markUnknown(kube, target, unknown, signal);
  }
}

async function markUnknown(
  kube: KubeClient,
  { definition, name, types }: Target,
  unknown: Unknown,
  signal: AbortSignal,
): Promise<void> {
  const resource = resourceOfDefinition<Reported>(definition);
  const object = await kube.find(resource, { name }, { signal });
  const before = object?.status?.conditions ?? [];
  if (!object || !before.some((one) => isOutdated(one, types))) return;
  const conditions = before.map((one) =>
    isOutdated(one, types) ? { ...one, ...unknown, status: "Unknown" } : one,
  );
  const patch = { metadata: { resourceVersion: object.metadata.resourceVersion }, status: { conditions } };
  await kube
    .patch(resource, { name }, patch, { subresource: "status", signal })
    .catch(when(({ isConflict }) => isConflict, undefined));
}
