import { isDeepStrictEqual } from "node:util";
import {
  IMAGE_REPORT_ANNOTATION,
  variantFor,
  type ImageReport,
  type ImportedImage,
  type Problem,
} from "@cluster-os/api";
import { hostArchitecture } from "@cluster-os/hardware";
import { runProgram, systemUnits } from "@cluster-os/host";
import { encodeCbor, nodeName } from "@cluster-os/identity";
import { RESYNC_MS, type LoopSpec } from "@cluster-os/reconcile/drivers";
import { describeError, type Instant, type Logger } from "@cluster-os/std";
import type { Holder } from "../files/fetching.ts";
import type { Module, ModuleContext } from "../module.ts";
import { parseBody, type PeerHandler } from "../peer-api/protocol.ts";
import type { UpgradeModule } from "../upgrades/module.ts";
import { BlobRequest, Blobs } from "./blobs.ts";
import { Containerd } from "./containerd.ts";
import { importImages } from "./importer.ts";
import { applyProxy, applyRegistries } from "./registry-files.ts";
import { renderProxy } from "./render.ts";
import { runtimeOf, runtimeUnder, type Runtime } from "./runtime.ts";
import { SettingsSync } from "./settings-sync.ts";

const SETTINGS_TOPIC = "image-settings";
const BLOB_TOPIC = "image-blob";
/** How often a worker queries a server for the settings. */
const POLL_MS = 10_000;
const SETTINGS_MS = 5_000;
const CHUNK_MS = 120_000;
const FIRST_RETRY_MS = 5_000;
const RECHECK_MS = 5 * 60_000;

/** Applies the cluster's registries, proxy and imported images to this node's container runtime. */
export class ImagesModule implements Module {
  readonly loops: readonly LoopSpec[];
  readonly peerHandlers: Readonly<Record<string, PeerHandler>>;
  readonly #context: ModuleContext;
  /** Whether Kubernetes runs on this node, with no role change or upgrade in progress. */
  readonly #isSettled: () => boolean;
  readonly #logger: Logger;
  readonly #runtime: Runtime;
  readonly #settings: SettingsSync;
  readonly #blobs: Blobs;
  #registryProblems: readonly string[] = [];
  #report: ImageReport = [];
  #last: { images: readonly ImportedImage[]; failures: number; nextAt: Instant } | undefined;

  constructor(context: ModuleContext, { upgrade }: { readonly upgrade: UpgradeModule }) {
    const { view, description, settings, distribution, timeouts, clock } = context;
    this.#context = context;
    this.#isSettled = () => description.isReady && !upgrade.node.isPending;
    this.#logger = context.logger.child({ part: "images" });
    this.#runtime = runtimeUnder(settings.runtimeRoot, runtimeOf(distribution.name));
    this.#settings = new SettingsSync({
      servers: () => this.#others().filter(({ nodeId }) => view.isServer(nodeId)),
      request: (server, signal) =>
        this.#request(server, SETTINGS_TOPIC, new Uint8Array(), SETTINGS_MS, signal),
      clock,
      timeouts,
    });
    context.clusterSettings.onRead((spec) => this.#settings.readFromApi(spec));
    this.#blobs = new Blobs({
      runtime: this.#runtime,
      holders: () => this.#others(),
      request: (holder, request, signal) =>
        this.#request(holder, BLOB_TOPIC, encodeCbor(request), CHUNK_MS, signal),
    });
    this.peerHandlers = {
      [SETTINGS_TOPIC]: async () => this.#settings.respond(),
      [BLOB_TOPIC]: async (_from, body) =>
        this.#blobs.serve(
          parseBody(BLOB_TOPIC, BlobRequest, body),
          this.#settings.current?.importedImages ?? [],
        ),
    };
    const triggers = [this.#settings.changed, description.readinessChanged, upgrade.node.changed];
    this.loops = [
      {
        name: "image-settings",
        everyMs: timeouts.ms(POLL_MS),
        triggers: [description.readinessChanged],
        round: async (signal) => {
          if (this.#isSettled()) await this.#settings.refresh(signal);
        },
      },
      { name: "registries", triggers, round: (signal) => this.#configure(signal) },
      { name: "images", triggers, round: (signal) => this.#import(signal) },
    ];
  }

  get settings(): Pick<SettingsSync, "current" | "changed"> {
    return this.#settings;
  }

  get problems(): readonly Problem[] {
    const failures = this.#report.flatMap(({ name, problem }) =>
      problem === undefined
        ? []
        : `cannot import the image ${name}: ${problem}; see \`cluster-os image list\``,
    );
    return [...this.#registryProblems, ...failures].map((message) => ({ kind: "images", message }));
  }

  /** Applies the registries and the proxy. */
  async #configure(signal: AbortSignal): Promise<void> {
    const plan = this.#context.view.addressPlan;
    const settings = this.#settings.current;
    if (!plan || !settings || !this.#isSettled()) return;
    this.#registryProblems = await applyRegistries(this.#runtime, settings.registries);
    const text = renderProxy(
      settings.proxy,
      [plan.mesh, plan.pods, plan.services],
      this.#runtime.variablePrefix,
    );
    await applyProxy(this.#runtime.stateDirectory, text, () => this.#restart(signal));
  }

  /** Imports the missing images, which can take many minutes. Returns the milliseconds until a retry is due. */
  async #import(signal: AbortSignal): Promise<number | undefined> {
    const { clock } = this.#context;
    const settings = this.#settings.current;
    // A role change can empty containerd and replace the Node.
    if (!settings || !this.#isSettled()) return (this.#last = undefined);
    const images = settings.importedImages ?? [];
    const last = isDeepStrictEqual(images, this.#last?.images) ? this.#last : undefined;
    if (last && clock.now() < last.nextAt) return Math.min(RESYNC_MS, last.nextAt - clock.now());
    if (images.length === 0 && !this.#blobs.isUsed) return undefined;
    const report = await importImages(
      images.flatMap((image) => variantFor(image, hostArchitecture()) ?? []),
      { containerd: new Containerd(this.#runtime, this.#context.timeouts), blobs: this.#blobs },
      signal,
    );
    if (!isDeepStrictEqual(report, this.#report))
      this.#logger.info("the imported images changed", { report });
    this.#report = report;
    const failures = report.some(({ problem }) => problem !== undefined) ? (last?.failures ?? 0) + 1 : 0;
    // A single failure is not reported, because it would end `image import` although the retry may succeed.
    await this.#publish(
      report.filter(({ problem }) => problem === undefined || failures > 1),
      signal,
    );
    if (failures === 0) await this.#tidy(images, signal);
    const pauseMs = failures === 0 ? RECHECK_MS : Math.min(RECHECK_MS, FIRST_RETRY_MS * 2 ** (failures - 1));
    this.#last = { images, failures, nextAt: clock.now() + pauseMs };
    return Math.min(RESYNC_MS, pauseMs);
  }

  /** Servers also hold the variants of other architectures, because no node of those may be up. */
  async #tidy(images: readonly ImportedImage[], signal: AbortSignal): Promise<void> {
    const { view, self, clock } = this.#context;
    try {
      const { files, problems } = await this.#blobs.retain(
        view.isServer(self) ? images : [],
        hostArchitecture(),
        signal,
      );
      for (const error of problems)
        this.#logger.warn("cannot store an image of another architecture", { error });
      await this.#blobs.sweep(clock.wallTime(), files);
    } catch (error) {
      signal.throwIfAborted();
      this.#logger.warn("cannot delete unused staged blobs", { error: describeError(error) });
    }
  }

  async #publish(report: ImageReport, signal: AbortSignal): Promise<void> {
    const { self, timeouts } = this.#context;
    const annotation = `${IMAGE_REPORT_ANNOTATION}=${JSON.stringify(report)}`;
    const access = [`--kubeconfig=${this.#runtime.kubeletKubeconfig}`, "--cache-dir=/run/cluster-os/kubectl"];
    await runProgram("kubectl", [...access, "annotate", "--overwrite", "node", nodeName(self), annotation], {
      signal,
      timeoutMs: timeouts.ms(60_000),
    });
  }

  /** Pods keep running. */
  async #restart(signal: AbortSignal): Promise<void> {
    const { unit } = this.#runtime;
    if (unit === undefined) return;
    this.#logger.info("restarting the container runtime, because the proxy changed");
    await systemUnits.command("try-restart", unit, { signal });
  }

  /** The other ready nodes, rotated to a random start to spread the load. */
  #others(): readonly Holder[] {
    const { view, self, rng } = this.#context;
    const others = view
      .readyMembers(view.epoch.epoch)
      .filter(({ member }) => member.nodeId !== self)
      .map(({ member: { nodeId, name }, meshAddress }) => ({ nodeId, name, address: meshAddress }));
    const first = Math.floor(rng.fraction() * others.length);
    return [...others.slice(first), ...others.slice(0, first)];
  }

  #request(
    { nodeId, address }: Holder,
    topic: string,
    body: Uint8Array,
    timeoutMs: number,
    stop: AbortSignal,
  ): Promise<Uint8Array> {
    const { peers, timeouts } = this.#context;
    const signal = timeouts.signal(timeoutMs, stop);
    return peers.request({ to: nodeId, address, topic, body, signal });
  }
}
