import { isDeepStrictEqual } from "node:util";
import { ClusterConfigurationSpecSchema } from "@cluster-os/api";
import { describeError, type Logger } from "@cluster-os/std";
import { readFileIfExists, writeFileAtomic } from "@cluster-os/std/drivers";
import { z } from "zod";

/** A list of ports as `spec.openPorts` has it. */
export const OpenPorts = ClusterConfigurationSpecSchema.shape.openPorts.unwrap();
const Stored = z.object({ clusterId: z.string(), openPorts: OpenPorts });
type Stored = z.infer<typeof Stored>;

export interface ClusterPortsOptions {
  readonly path: string;
  /** Undefined while this node is not a member. */
  readonly clusterId: () => string | undefined;
  readonly onChange: () => void;
  readonly logger: Logger;
}

/** The last known `spec.openPorts` of the ClusterConfiguration. It is stored on disk, so it applies while the API is down. */
export class ClusterPorts {
  readonly #options: ClusterPortsOptions;
  #known: Stored | undefined;
  #stored: Stored | undefined;

  constructor(options: ClusterPortsOptions) {
    this.#options = options;
  }

  /** The ports of a cluster that this node has left do not count. */
  get current(): readonly string[] {
    const known = this.#known;
    return known && known.clusterId === this.#options.clusterId() ? known.openPorts : [];
  }

  async load(): Promise<void> {
    const { path, logger } = this.#options;
    try {
      const content = await readFileIfExists(path);
      if (content) this.#known = this.#stored = Stored.parse(JSON.parse(content.toString("utf8")));
    } catch (error) {
      logger.warn("cannot read the cluster's open ports; they stay closed until a server sends them", {
        path,
        error: describeError(error),
      });
    }
  }

  /** Takes effect at once. {@link save} writes it to disk. */
  set(openPorts: readonly string[]): void {
    const { clusterId: readClusterId, onChange, logger } = this.#options;
    const clusterId = readClusterId();
    if (clusterId === undefined || isDeepStrictEqual(openPorts, this.current)) return;
    this.#known = { clusterId, openPorts: [...openPorts] };
    logger.info("the cluster's open ports changed", { openPorts });
    onChange();
  }

  /** Writes the ports to disk if they have changed. Calls must not overlap. */
  async save(): Promise<void> {
    const known = this.#known;
    if (known === this.#stored) return;
    await writeFileAtomic(this.#options.path, `${JSON.stringify(known)}\n`, { mode: 0o600 });
    this.#stored = known;
  }
}
