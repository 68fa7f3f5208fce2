import { ClusterConfigurationSpecSchema, type ClusterConfigurationSpec } from "@cluster-os/api";
import { distinct, Notifier, type Trigger } from "@cluster-os/reconcile";
import type { Clock, Instant, Timeouts } from "@cluster-os/std";
import type { z } from "zod";
import type { Holder } from "../files/fetching.ts";
import { PeerApiError } from "../peer-api/protocol.ts";

/** A server reads the API every 2 seconds. After this long without a read, its copy may be outdated. */
const FRESH_MS = 10_000;

const ImageSettings = ClusterConfigurationSpecSchema.pick({
  proxy: true,
  registries: true,
  importedImages: true,
  timeZone: true,
});
export type ImageSettings = z.output<typeof ImageSettings>;

export interface SettingsSyncOptions {
  /** The other servers that are ready. */
  readonly servers: () => readonly Holder[];
  readonly request: (server: Holder, signal: AbortSignal) => Promise<Uint8Array>;
  readonly clock: Pick<Clock, "now">;
  readonly timeouts: Timeouts;
}

/** Distributes the image settings and the time zone to every node. Only servers can read the ClusterConfiguration, so other nodes poll them. */
export class SettingsSync {
  readonly #options: SettingsSyncOptions;
  #current: ImageSettings | undefined;
  #readAt: Instant = -Infinity;
  readonly #reads = new Notifier();

  /** Fires after {@link current} has changed. */
  readonly changed: Trigger = distinct(this.#reads.trigger, () => this.#current);

  constructor(options: SettingsSyncOptions) {
    this.#options = options;
  }

  /** Undefined until this process has learned them. What was applied earlier then stays in effect. */
  get current(): ImageSettings | undefined {
    return this.#current;
  }

  readFromApi({ proxy, registries, importedImages, timeZone }: ClusterConfigurationSpec): void {
    this.#current = { proxy, registries, importedImages, timeZone };
    this.#readAt = this.#options.clock.now();
    this.#reads.notify();
  }

  respond(): Uint8Array {
    if (!this.#isFresh())
      throw new PeerApiError(503, "this node has not read the ClusterConfiguration recently");
    return Buffer.from(JSON.stringify(this.#current));
  }

  async refresh(signal: AbortSignal): Promise<void> {
    if (this.#isFresh()) return;
    for (const server of this.#options.servers()) {
      // A server may be down, or of a release without this topic.
      const response = await this.#options.request(server, signal).catch(() => undefined);
      if (response === undefined) continue;
      if (!this.#isFresh()) this.#current = ImageSettings.parse(JSON.parse(Buffer.from(response).toString()));
      return this.#reads.notify();
    }
  }

  #isFresh(): boolean {
    return this.#options.clock.now() - this.#readAt < this.#options.timeouts.ms(FRESH_MS);
  }
}
