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
import type { ServerWatches } from "../watches.ts";

/** Who runs the control plane, as etcd has it: the truth, of which every record is a copy. */
export interface Roles {
  readonly epoch: number;
  readonly servers: readonly NodeId[];
  /** Unix milliseconds; 0 for what was established. */
  readonly decidedAt: number;
  /** What was decided and why, in words; undefined of what was established. */
  readonly cause?: string | undefined;
  /** Why autopilot is to change nothing; undefined unless somebody said so. */
  readonly pause: string | undefined;
}

const StoredRoles = z.object({
  epoch: z.coerce.number().int().min(0),
  servers: z.string().transform((text) => NodeId.array().min(1).parse(text.split("\n"))),
  decidedAt: z.coerce.number().int().min(0),
  cause: z.string().optional(),
});

const NAME = { name: ROLES_OBJECT, namespace: NAMESPACE };

/** The object in the API that holds the roles. Every change of it is checked against the version it was read at. */
export class RolesObject {
  readonly #kube: KubeClient;
  readonly #watches: ServerWatches;
  #read: ConfigMap | undefined;

  constructor(kube: KubeClient, watches: ServerWatches) {
    this.#kube = kube;
    this.#watches = watches;
  }

  /** As it is now; made of what this server knows if there is none, or none any more. */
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

  /** Which machines people want without the control plane, by name. */
  async retiring(): Promise<ReadonlyMap<string, Retiring>> {
    const items = await this.#watches.retiring.list(this.#kube);
    return new Map(
      items.map(({ metadata: { name, labels } }) => [
        name,
        // Anything else that was written there is the careful one.
        labels?.[RETIRING_LABEL] === "anyway" ? "anyway" : "when-replaced",
      ]),
    );
  }

  /** Each node's Kubernetes by its kubelet's word, for example "v1.34.4", by the node's name. */
  async kubelets(): Promise<ReadonlyMap<string, string>> {
    const { items } = await this.#kube.list(RESOURCES.node);
    return new Map(
      items.map(({ metadata: { name }, status }) => [name, status?.nodeInfo?.kubeletVersion ?? ""]),
    );
  }

  /** Where nodes stand that say so, by their names. */
  async zones(): Promise<ReadonlyMap<string, string>> {
    const items =
      this.#watches.nodes.cached ??
      (await this.#kube.list(RESOURCES.node, { labelSelector: ZONE_LABEL })).items;
    const zones = items.map(({ metadata: { name, labels } }) => [name, labels?.[ZONE_LABEL] ?? ""] as const);
    return new Map(zones.filter(([, zone]) => zone !== ""));
  }

  /** The names of the nodes whose `spec.roles` keeps them out of the control plane. */
  async workersOnly(): Promise<ReadonlySet<string>> {
    const items = await this.#watches.clusterNodes.list(this.#kube);
    return new Set(items.filter(avoidsControlPlane).map(({ metadata }) => metadata.name));
  }

  /** The next epoch, unless somebody changed the object since it was read: then false. */
  async decide(roles: Omit<Roles, "pause">): Promise<boolean> {
    const read = this.#read;
    if (!read) throw new Error("roles are decided only after they were read");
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
