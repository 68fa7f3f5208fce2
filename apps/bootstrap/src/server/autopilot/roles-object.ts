import {
  AUTOPILOT_PAUSE_ANNOTATION,
  MANAGED_BY,
  NAMESPACE,
  RETIRING_LABEL,
  avoidsControlPlane,
  ROLES_OBJECT,
  ZONE_LABEL,
  type Retiring,
} from "@cluster-os/api";
import { NodeId } from "@cluster-os/identity";
import { RESOURCES, when, type ConfigMap, type KubeClient } from "@cluster-os/kube";
import { z } from "zod";
import { createOnce } from "../kube.ts";
import { isMarkedLeft } from "../node-conditions.ts";
import type { ServerWatches } from "../watches.ts";

/** The set of control-plane nodes as stored in etcd. This is the source of truth; the signed records mirror it. */
export interface Roles {
  readonly epoch: number;
  readonly servers: readonly NodeId[];
  /** Unix milliseconds; 0 for the initial roles. */
  readonly decidedAt: number;
  /** A description of the decision and its reason; undefined for the initial roles. */
  readonly cause?: string | undefined;
  /** The reason, if an administrator has paused autopilot. */
  readonly pause: string | undefined;
}

export interface StoredMember {
  readonly hasLeft: boolean;
  /** Whether its `spec.roles` keeps it out of the control plane. */
  readonly isWorkerOnly: boolean;
}

const StoredRoles = z.object({
  epoch: z.coerce.number().int().min(0),
  servers: z.string().transform((text) => NodeId.array().min(1).parse(text.split("\n"))),
  decidedAt: z.coerce.number().int().min(0),
  cause: z.string().optional(),
});

const NAME = { name: ROLES_OBJECT, namespace: NAMESPACE };

/** The ConfigMap that stores the roles. Every write is conditional on the resource version that was read. */
export class RolesObject {
  readonly #kube: KubeClient;
  readonly #watches: ServerWatches;
  #read: ConfigMap | undefined;

  constructor(kube: KubeClient, watches: ServerWatches) {
    this.#kube = kube;
    this.#watches = watches;
  }

  /** Reads the roles. Creates the object from `known` if it does not exist. */
  async read(known: Pick<Roles, "epoch" | "servers">): Promise<Roles> {
    let found = await this.#kube.find(RESOURCES.configMap, NAME);
    if (!found) {
      await createOnce(this.#kube, toObject({ ...known, decidedAt: 0 }));
      found = await this.#kube.find(RESOURCES.configMap, NAME);
    }
    if (!found) throw new Error(`${ROLES_OBJECT} is missing although it was just created`);
    return this.#parse(found);
  }

  /**
   * The roles from the cache, if they agree with the epoch that this server knows. Otherwise the cache may lag behind a
   * decision. A stale version cannot become the basis of a decision, because {@link decide} then fails.
   */
  cached(known: Pick<Roles, "epoch">): Roles | undefined {
    const [found] = this.#watches.roles.cached ?? [];
    return found?.data?.["epoch"] === String(known.epoch) ? this.#parse(found) : undefined;
  }

  #parse(found: ConfigMap): Roles {
    this.#read = found;
    const stored = StoredRoles.parse(found.data);
    const pause = found.metadata.annotations?.[AUTOPILOT_PAUSE_ANNOTATION];
    return { ...stored, pause };
  }

  /** Returns the nodes that an administrator has marked as retiring from the control plane, by name. */
  async retiring(): Promise<ReadonlyMap<string, Retiring>> {
    const items = await this.#watches.retiring.list(this.#kube);
    return new Map(
      items.map(({ metadata: { name, labels } }) => [
        name,
        // Any other value selects the safer mode.
        labels?.[RETIRING_LABEL] === "anyway" ? "anyway" : "when-replaced",
      ]),
    );
  }

  /** Returns each node's kubelet version, for example "v1.34.4", by node name. */
  async kubelets(): Promise<ReadonlyMap<string, string>> {
    const { items } = await this.#kube.list(RESOURCES.node);
    return new Map(
      items.map(({ metadata: { name }, status }) => [name, status?.nodeInfo?.kubeletVersion ?? ""]),
    );
  }

  /** Returns the zones of the nodes that have one, by node name. */
  async zones(): Promise<ReadonlyMap<string, string>> {
    const items =
      this.#watches.nodes.cached ??
      (await this.#kube.list(RESOURCES.node, { labelSelector: ZONE_LABEL })).items;
    const zones = items.map(({ metadata: { name, labels } }) => [name, labels?.[ZONE_LABEL] ?? ""] as const);
    return new Map(zones.filter(([, zone]) => zone !== ""));
  }

  /** Returns what the ClusterNodes record, by node name. */
  async members(): Promise<ReadonlyMap<string, StoredMember>> {
    const items = await this.#watches.clusterNodes.list(this.#kube);
    return new Map(
      items.map((node) => [
        node.metadata.name,
        { hasLeft: isMarkedLeft(node), isWorkerOnly: avoidsControlPlane(node) },
      ]),
    );
  }

  /** Writes the next roles epoch. Returns false if the object has changed since it was read. */
  async decide(roles: Omit<Roles, "pause">): Promise<boolean> {
    const read = this.#read;
    if (!read) throw new Error("the roles must be read before they are updated");
    const { data } = toObject(roles);
    return this.#kube.replace(RESOURCES.configMap, { ...read, data: data ?? {} }).then(
      () => true,
      when((error) => error.isConflict, false),
    );
  }
}

function toObject({ epoch, servers, decidedAt, cause }: Omit<Roles, "pause">): ConfigMap {
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { ...NAME, labels: MANAGED_BY },
    data: {
      epoch: String(epoch),
      servers: servers.join("\n"),
      decidedAt: String(decidedAt),
      ...(cause !== undefined && { cause }),
    },
  };
}
