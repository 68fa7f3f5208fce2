import { MANAGED_BY, NAMESPACE, PackageDigest, UPGRADE_OBJECT, UpgradeReport } from "@cluster-os/api";
import { RESOURCES, when, type ConfigMap, type KubeClient } from "@cluster-os/kube";
import { z } from "zod";
import type { DesiredUpgrade } from "./plan.ts";

/** The desired upgrade, with the data that is needed to execute it. */
export interface StoredUpgrade extends DesiredUpgrade {
  /** The digest of the package that contains the version. */
  readonly sha256: string;
  /** The name of the server on which the administrator supplied the package. */
  readonly from: string;
  /** The request's time in RFC 3339, which serves as its ID. Nodes that gave up try again when it changes. */
  readonly ask: string;
  /** The rollout's status according to the leader. Other servers do not see the nodes' progress reports. */
  readonly told?: RolloutStatus | undefined;
}

export type RolloutStatus = Pick<UpgradeReport, "state" | "what">;

const Data = z.object({
  version: z.string(),
  sha256: PackageDigest,
  from: z.string(),
  ask: z.string(),
  machine: z.string().optional(),
  part: z.enum(["control-plane", "kubelet"]).optional(),
  problem: z.string().optional(),
  state: UpgradeReport.shape.state.optional(),
  what: z.string().optional(),
});

const NAME = { name: UPGRADE_OBJECT, namespace: NAMESPACE };

/** The ConfigMap that stores the desired Kubernetes version and the rollout's progress. */
export class UpgradeObject {
  readonly #kube: KubeClient;
  #read: ConfigMap | undefined;

  constructor(kube: KubeClient) {
    this.#kube = kube;
  }

  /** Returns undefined if no upgrade has been requested. */
  async read(): Promise<StoredUpgrade | undefined> {
    this.#read = await this.#kube.find(RESOURCES.configMap, NAME);
    if (!this.#read) return undefined;
    const { state, what, ...desired } = Data.parse(this.#read.data);
    return { ...desired, ...(state !== undefined && what !== undefined && { told: { state, what } }) };
  }

  /** Stores the progress. Returns false if the object has changed since it was read; the next pass then reads it again. */
  async update(desired: StoredUpgrade): Promise<boolean> {
    const read = this.#read;
    if (!read) throw new Error("the upgrade state must be read before it is updated");
    return this.#kube.replace(RESOURCES.configMap, { ...read, data: toData(desired) }).then(
      (written) => {
        this.#read = written;
        return true;
      },
      when((error) => error.isConflict || error.isNotFound, false),
    );
  }

  /**
   * Stores an administrator's request, which replaces any earlier one and clears its failure. A step in progress toward the same
   * version is kept, because it may be the cause of a health problem.
   */
  async request(desired: StoredUpgrade, signal: AbortSignal): Promise<void> {
    for (;;) {
      signal.throwIfAborted();
      const before = await this.read();
      if (!before) return this.#create(desired);
      const { machine, part } = before.version === desired.version ? before : {};
      // Retry on a conflict, because the leader can store its progress at any time.
      if (await this.update({ ...desired, machine, part })) return;
    }
  }

  async #create(desired: StoredUpgrade): Promise<void> {
    const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { ...NAME, labels: MANAGED_BY } };
    await this.#kube.create(RESOURCES.configMap, { ...object, data: toData(desired) });
  }
}

function toData(desired: StoredUpgrade): Record<string, string> {
  const { version, sha256, from, ask, machine, part, problem, told } = desired;
  return {
    version,
    sha256,
    from,
    ask,
    ...(machine !== undefined && { machine }),
    ...(part !== undefined && { part }),
    ...(problem !== undefined && { problem }),
    ...told,
  };
}
