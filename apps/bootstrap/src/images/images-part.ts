import { isDeepStrictEqual } from "node:util";
import { IMAGE_REPORT_ANNOTATION, type ImageReport, type ImportedImage, type Problem } from "@cluster-os/api";
import { encodeCbor, nodeName, type NodeId } from "@cluster-os/identity";
import type { Clock, Instant, Logger, Rng } from "@cluster-os/std";
import { execa } from "execa";
import type { ClusterSettings } from "../cluster-settings.ts";
import type { Holder } from "../files/fetching.ts";
import type { PeerApiClient } from "../peer-api/client.ts";
import { openBody, type PeerHandler } from "../peer-api/protocol.ts";
import type { View } from "../view.ts";
import { BlobRequest, Blobs } from "./blobs.ts";
import { Containerd } from "./containerd.ts";
import { importImages } from "./importer.ts";
import { applyProxy, applyRegistries } from "./registry-files.ts";
import { renderProxy } from "./render.ts";
import { runtimeOf, runtimeUnder, type Runtime } from "./runtime.ts";
import { SettingsSync } from "./settings-sync.ts";

const SETTINGS_TOPIC = "image-settings";
const BLOB_TOPIC = "image-blob";
const SETTINGS_MS = 5_000;
const PIECE_MS = 120_000;
const FIRST_RETRY_MS = 5_000;
const RECHECK_MS = 5 * 60_000;

export interface ImagesPartOptions {
  readonly self: NodeId;
  readonly view: View;
  readonly peers: Pick<PeerApiClient, "ask">;
  readonly distribution: { readonly name: string };
  readonly runtimeRoot: string;
  readonly clusterSettings: Pick<ClusterSettings, "onRead">;
  /** Whether Kubernetes runs on this node, with no role change or upgrade under way. */
  readonly isSettled: () => boolean;
  readonly patience: number;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

/** Applies the cluster's registries, proxy and imported images to this node's container runtime. */
export class ImagesPart {
  readonly handlers: Readonly<Record<string, PeerHandler>>;
  readonly #options: ImagesPartOptions;
  readonly #runtime: Runtime;
  readonly #settings: SettingsSync;
  readonly #blobs: Blobs;
  #registryProblems: readonly string[] = [];
  #report: ImageReport = [];
  #last: { images: readonly ImportedImage[]; failures: number; nextAt: Instant } | undefined;

  constructor(options: ImagesPartOptions) {
    const { view, clock, patience } = options;
    this.#options = options;
    this.#runtime = runtimeUnder(options.runtimeRoot, runtimeOf(options.distribution.name));
    this.#settings = new SettingsSync({
      servers: () => this.#others().filter(({ nodeId }) => view.isServer(nodeId)),
      ask: (server, signal) => this.#ask(server, SETTINGS_TOPIC, new Uint8Array(), SETTINGS_MS, signal),
      clock,
      patience,
    });
    options.clusterSettings.onRead((spec) => this.#settings.readFromApi(spec));
    this.#blobs = new Blobs({
      runtime: this.#runtime,
      holders: () => this.#others(),
      ask: (holder, request, signal) => this.#ask(holder, BLOB_TOPIC, encodeCbor(request), PIECE_MS, signal),
    });
    this.handlers = {
      [SETTINGS_TOPIC]: async () => this.#settings.answer(),
      [BLOB_TOPIC]: async (_from, body) =>
        this.#blobs.serve(
          openBody(BLOB_TOPIC, BlobRequest, body),
          this.#settings.current?.importedImages ?? [],
        ),
    };
  }

  get problems(): readonly Problem[] {
    const failures = this.#report.flatMap(({ name, problem }) =>
      problem === undefined
        ? []
        : `cannot import the image ${name}: ${problem}; see \`cluster-os image list\``,
    );
    return [...this.#registryProblems, ...failures].map((message) => ({ kind: "images", message }));
  }

  /** One round of learning the settings, and of applying the registries and the proxy. */
  async configure(signal: AbortSignal): Promise<void> {
    const { view, isSettled } = this.#options;
    const plan = view.addressPlan;
    if (!plan || !isSettled()) return;
    await this.#settings.refresh(signal);
    const settings = this.#settings.current;
    if (!settings) return;
    this.#registryProblems = await applyRegistries(this.#runtime, settings.registries);
    const text = renderProxy(
      settings.proxy,
      [plan.mesh, plan.pods, plan.services],
      this.#runtime.variablePrefix,
    );
    await applyProxy(this.#runtime.stateDirectory, text, () => this.#restart(signal));
  }

  /** One round of importing, which can take many minutes. */
  async import(signal: AbortSignal): Promise<void> {
    const { clock, logger, isSettled } = this.#options;
    const settings = this.#settings.current;
    // A role change can empty containerd and replace the Node.
    if (!settings || !isSettled()) return (this.#last = undefined);
    const images = settings.importedImages ?? [];
    const last = isDeepStrictEqual(images, this.#last?.images) ? this.#last : undefined;
    if ((last && clock.now() < last.nextAt) || (images.length === 0 && !this.#blobs.isUsed)) return;
    const report = await importImages(
      images,
      { containerd: new Containerd(this.#runtime), blobs: this.#blobs },
      signal,
    );
    if (!isDeepStrictEqual(report, this.#report)) logger.info("the imported images changed", { report });
    this.#report = report;
    const failures = report.some(({ problem }) => problem !== undefined) ? (last?.failures ?? 0) + 1 : 0;
    if (failures === 0) await this.#blobs.sweep(clock.wallTime());
    // The first attempt can fail only because the node with the blobs has not yet read the list.
    await this.#publish(
      report.filter(({ problem }) => problem === undefined || failures > 1),
      signal,
    );
    const pauseMs = failures === 0 ? RECHECK_MS : Math.min(RECHECK_MS, FIRST_RETRY_MS * 2 ** (failures - 1));
    this.#last = { images, failures, nextAt: clock.now() + pauseMs };
  }

  async #publish(report: ImageReport, cancelSignal: AbortSignal): Promise<void> {
    const { self, patience } = this.#options;
    const annotation = `${IMAGE_REPORT_ANNOTATION}=${JSON.stringify(report)}`;
    const access = [`--kubeconfig=${this.#runtime.kubeletKubeconfig}`, "--cache-dir=/run/cluster-os/kubectl"];
    await execa("kubectl", [...access, "annotate", "--overwrite", "node", nodeName(self), annotation], {
      cancelSignal,
      timeout: 60_000 * patience,
    });
  }

  /** Pods keep running. */
  async #restart(cancelSignal: AbortSignal): Promise<void> {
    const { unit } = this.#runtime;
    if (unit === undefined) return;
    this.#options.logger.info("restarting the container runtime, because the proxy changed");
    await execa("systemctl", ["try-restart", unit], { cancelSignal });
  }

  /** The other nodes that are ready, from a random one on, which spreads the load. */
  #others(): readonly Holder[] {
    const { view, self, rng } = this.#options;
    const others = view
      .readyMembers(view.epoch.epoch)
      .filter(({ member }) => member.nodeId !== self)
      .map(({ member: { nodeId, name }, meshAddress }) => ({ nodeId, name, address: meshAddress }));
    const first = Math.floor(rng.fraction() * others.length);
    return [...others.slice(first), ...others.slice(0, first)];
  }

  #ask(
    { nodeId, address }: Holder,
    topic: string,
    body: Uint8Array,
    timeoutMs: number,
    stop: AbortSignal,
  ): Promise<Uint8Array> {
    const { peers, patience } = this.#options;
    const signal = AbortSignal.any([stop, AbortSignal.timeout(timeoutMs * patience)]);
    return peers.ask({ to: nodeId, address, topic, body, signal });
  }
}
