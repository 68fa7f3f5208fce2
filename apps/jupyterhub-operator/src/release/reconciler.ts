/** Keeps the Helm release at the spec, and writes the conditions Released and Drifted. */
import {
  ADDRESS_PLAN_CONFIG_MAP,
  findCondition,
  JUPYTERHUB_NAME,
  JUPYTERHUB_NAMESPACE,
  JUPYTERHUB_REDEPLOY_ANNOTATION,
  JUPYTERHUB_RELEASE,
  JupyterHubSpec,
  STORAGE_MOUNTED_CONDITION,
  type ClusterNodeObject,
  type JupyterHubObject,
} from "@cluster-os/api";
import type { HubSharing } from "@cluster-os/jupyter-hub-config";
import {
  addFinalizer,
  annotationsChanged,
  anyOf,
  deletionStarted,
  feed,
  generationChanged,
  removeFinalizer,
  resourceOf,
  RESOURCES,
  type AnyObject,
  type Informer,
} from "@cluster-os/kube";
import { again, type Outcome } from "@cluster-os/reconcile";
import type { JupyterContext } from "../context.ts";
import type { HubApi } from "../hub/api.ts";
import { claimNamespace, FOREIGN_NAMESPACE } from "../namespace.ts";
import { finding, JUPYTER_HUBS, THE_HUB, writeStatus, type Finding } from "../objects.ts";
import { podProblem, type Pod } from "../pods.ts";
import { differences } from "./drift.ts";
import { HelmError, type Helm } from "./helm.ts";
import type { Installation } from "./installation.ts";
import {
  historyOf,
  isUnmanaged,
  lastWorking,
  planRelease,
  retryDelayMs,
  type ReleaseRecord,
  type Revision,
} from "./plan.ts";
import { removeRelease } from "./removal.ts";
import { readSharing } from "./sharing.ts";
import { chartValues, releaseDigest, type Values } from "./values.ts";

const FINALIZER = "cluster-os.dev/jupyterhub";
const RELEASE_TIMEOUT_MS = 240_000;
/** A first installation has nothing to roll back to, and a repeat would only restart a slow hub. */
const INSTALL_TIMEOUT_MS = 600_000;
/** The objects of the release are polled, which costs less memory than a watch for each kind. */
const DRIFT_POLL_MS = 60_000;
const REDEPLOY = `kubectl annotate --overwrite jupyterhub ${JUPYTERHUB_NAME} ${JUPYTERHUB_REDEPLOY_ANNOTATION}=$(date +%s)`;

export interface ReleaseOptions {
  readonly installation: Installation;
  readonly helm: Helm;
  readonly hub: HubApi;
  readonly pods: Informer<Pod>;
  /** How long Helm waits for the pods, before the timeout scale is applied. */
  readonly timeoutMs?: number;
}

interface Desired {
  readonly values: Values;
  readonly digest: string;
}

export function addReleaseController(context: JupyterContext, options: ReleaseOptions): void {
  const reconciler = new ReleaseReconciler(context, options);
  // Helm waits once for the upgrade and once for its rollback.
  const timeoutMs = 2 * INSTALL_TIMEOUT_MS + 120_000;
  const controller = context.addController("release", (_key, signal) => reconciler.reconcile(signal), {
    timeoutMs,
  });
  feed(context.jupyterHubs, controller, {
    when: anyOf(generationChanged, annotationsChanged, deletionStarted),
  });
  feed(context.clusterNodes, controller, {
    ...THE_HUB,
    when: (change) => change.kind === "updated" && canRunHub(change.object) && !canRunHub(change.previous),
  });
}

function canRunHub({ status }: ClusterNodeObject): boolean {
  const mounted = findCondition(status?.conditions, STORAGE_MOUNTED_CONDITION);
  return status?.jupyter !== undefined && mounted?.status === "True";
}

const notReleased = (reason: string, message: string): Finding =>
  finding("Released", "False", reason, message);

class ReleaseReconciler {
  readonly #context: JupyterContext;
  readonly #options: ReleaseOptions;
  #addressPlan: Values | undefined;
  #sharing: HubSharing = {};
  #manifest: { readonly revision: number; readonly objects: readonly AnyObject[] } | undefined;

  constructor(context: JupyterContext, options: ReleaseOptions) {
    this.#context = context;
    this.#options = options;
  }

  async reconcile(signal: AbortSignal): Promise<Outcome | undefined> {
    const { client, clock, clusterNodes } = this.#context;
    // The cache may not show the last failure yet.
    const found = await client.find(JUPYTER_HUBS, { name: JUPYTERHUB_NAME }, { signal });
    if (!found) return undefined;
    if (found.metadata.deletionTimestamp !== undefined) return this.#remove(found, signal);
    const hub = await addFinalizer(client, JUPYTER_HUBS, found, FINALIZER, { signal });
    const record = hub.status?.release;
    const blocked = async (reason: string, message: string): Promise<Outcome> => {
      await this.#report(hub, record, [notReleased(reason, message)], signal);
      return again(DRIFT_POLL_MS);
    };

    if (!(await claimNamespace(client, signal))) return blocked("NamespaceInUse", FOREIGN_NAMESPACE);
    this.#addressPlan ??= (await client.find(RESOURCES.configMap, ADDRESS_PLAN_CONFIG_MAP, { signal }))?.data;
    this.#sharing = await readSharing(client, signal);
    const desired = this.#desired(hub);
    if (typeof desired === "string") return blocked("InvalidSpec", desired);
    const history = await this.#history(signal);
    const step = planRelease(history, desired.digest, record, clock.wallTime());
    switch (step.kind) {
      case "unmanaged":
        return blocked(
          "InstalledByHand",
          `The release was installed by hand. Remove it with: helm uninstall ${JUPYTERHUB_RELEASE} --namespace ${JUPYTERHUB_NAMESPACE}`,
        );
      case "rollback":
      case "uninstall":
        return this.#recover(hub, step.kind === "rollback" ? step.revision : undefined, signal);
      case "failed":
        // Released still has the message of the failure, unless something else was reported since.
        if (findCondition(hub.status?.conditions, "Released")?.reason === "ReleaseFailed") {
          await this.#reportFailed(hub, history, signal);
          return again(Math.min(step.retryInMs ?? Infinity, DRIFT_POLL_MS));
        }
        return this.#upgrade(hub, desired, history, signal);
      case "upgrade":
        if (clusterNodes.store.list().some(canRunHub)) return this.#upgrade(hub, desired, history, signal);
        return blocked(
          "WaitingForStorage",
          "No node with the package cluster-os-jupyter has mounted the shared file system. See: kubectl get sharedfilesystem -o wide",
        );
      case "deployed":
        await this.#reportDeployed(hub, desired.digest, step.revision, signal);
        return again(DRIFT_POLL_MS);
    }
  }

  /** Returns a message if the spec is not valid. */
  #desired({ spec, metadata }: JupyterHubObject): Desired | string {
    const parsed = JupyterHubSpec.safeParse(spec ?? {});
    if (!parsed.success)
      return parsed.error.issues.map(({ path, message }) => `spec.${path.join(".")}: ${message}`).join("; ");
    const { installation } = this.#options;
    const values = chartValues(
      parsed.data,
      installation,
      this.#context.timeouts,
      this.#addressPlan,
      this.#sharing,
    );
    const redeploy = metadata.annotations?.[JUPYTERHUB_REDEPLOY_ANNOTATION];
    return { values, digest: releaseDigest(values, installation.chartDigest, redeploy) };
  }

  async #history(signal: AbortSignal): Promise<readonly Revision[]> {
    const labelSelector = `owner=helm,name=${JUPYTERHUB_RELEASE}`;
    const options = { namespace: JUPYTERHUB_NAMESPACE, labelSelector, signal };
    return historyOf((await this.#context.client.list(RESOURCES.secret, options)).items);
  }

  async #upgrade(
    before: JupyterHubObject,
    { values, digest }: Desired,
    history: readonly Revision[],
    signal: AbortSignal,
  ): Promise<Outcome> {
    const { clock, events, jupyterHubs, timeouts } = this.#context;
    const usualMs = lastWorking(history) ? RELEASE_TIMEOUT_MS : INSTALL_TIMEOUT_MS;
    const { helm, pods, timeoutMs = usualMs } = this.#options;
    const failures = before.status?.release?.digest === digest ? (before.status.release.failures ?? 0) : 0;
    const started = { digest, ...(failures > 0 && { failures }) };
    const releasing = finding("Released", "Unknown", "Releasing", "Helm is deploying the spec.");
    const hub = await this.#report(before, started, [releasing], signal);

    // A newer spec does not wait for a release that may never become ready.
    const outdated = new AbortController();
    const abortIfOutdated = (object: JupyterHubObject): void => {
      const now = this.#desired(object);
      const isChanged = typeof now !== "string" && now.digest !== digest;
      if (isChanged || object.metadata.deletionTimestamp !== undefined) outdated.abort();
    };
    const stopWatchingSpec = jupyterHubs.store.onChange(({ object }) => abortIfOutdated(object));
    // Helm reports only a timeout, and its rollback removes the pod that shows the cause.
    const waitMs = timeouts.ms(timeoutMs);
    let problem: string | undefined;
    const sampler = setTimeout(() => (problem = podProblem(pods.store.list())), waitMs * 0.95);
    this.#manifest = undefined;
    try {
      abortIfOutdated(hub);
      await helm.upgrade(values, digest, waitMs, AbortSignal.any([signal, outdated.signal]));
      events.record(hub, {
        type: "Normal",
        reason: "Released",
        action: "Release",
        note: "Helm deployed the spec.",
      });
    } catch (error) {
      if (outdated.signal.aborted) return again(0);
      if (!(error instanceof HelmError)) throw error;
      const delayMs = retryDelayMs(failures + 1, lastWorking(history) !== undefined);
      const retry = delayMs !== undefined && { retryAt: new Date(clock.wallTime() + delayMs).toISOString() };
      const advice = `Correct the spec, or try again with: ${REDEPLOY}`;
      const message = [error.message, problem, advice].filter(Boolean).join("\n");
      const record = { digest, failures: failures + 1, ...retry };
      await this.#report(hub, record, [notReleased("ReleaseFailed", message)], signal);
      events.record(hub, {
        type: "Warning",
        reason: "ReleaseFailed",
        action: "Release",
        note: message.slice(0, 900),
      });
    } finally {
      stopWatchingSpec();
      clearTimeout(sampler);
    }
    return again(0);
  }

  /** Helm refuses to work on a release with a pending revision. */
  async #recover(hub: JupyterHubObject, revision: number | undefined, signal: AbortSignal): Promise<Outcome> {
    const { helm } = this.#options;
    const note = `A release was interrupted. ${revision === undefined ? "Removing it." : `Rolling back to revision ${revision}.`}`;
    this.#context.events.record(hub, { type: "Warning", reason: "Interrupted", action: "Rollback", note });
    this.#manifest = undefined;
    try {
      await (revision === undefined ? helm.uninstall(signal) : helm.rollback(revision, signal));
    } catch (error) {
      if (error instanceof HelmError)
        await this.#report(
          hub,
          undefined,
          [notReleased("RollbackFailed", `${note} ${error.message}`)],
          signal,
        );
      throw error;
    }
    return again(0);
  }

  async #reportDeployed(
    hub: JupyterHubObject,
    digest: string,
    revision: number,
    signal: AbortSignal,
  ): Promise<void> {
    const record = hub.status?.release;
    const own = (record?.digest === digest ? record.revision : undefined) ?? revision;
    const byHand = own === revision ? [] : [`revision ${revision} was released by hand`];
    const released = finding("Released", "True", "Deployed", `Revision ${revision} is deployed.`);
    await this.#report(
      hub,
      { digest, revision: own },
      [released, await this.#drift(revision, byHand, signal)],
      signal,
    );
  }

  /** The revision that Helm rolled back to can drift too. */
  async #reportFailed(
    hub: JupyterHubObject,
    history: readonly Revision[],
    signal: AbortSignal,
  ): Promise<void> {
    const last = history.at(-1);
    const message = findCondition(hub.status?.conditions, "Released")?.message ?? "";
    const drift = last?.status === "deployed" ? [await this.#drift(last.number, [], signal)] : [];
    await this.#report(hub, hub.status?.release, [notReleased("ReleaseFailed", message), ...drift], signal);
  }

  async #drift(revision: number, known: readonly string[], signal: AbortSignal): Promise<Finding> {
    if (this.#manifest?.revision !== revision)
      this.#manifest = { revision, objects: await this.#options.helm.manifest(revision, signal) };
    const changes = [...known];
    for (const object of this.#manifest.objects) {
      const { name } = object.metadata;
      const live = await this.#context.client.find(
        resourceOf(object),
        { name, namespace: JUPYTERHUB_NAMESPACE },
        { signal },
      );
      const paths = live && differences(object, live);
      if (!paths) changes.push(`${object.kind} ${name} was deleted`);
      else if (paths.length > 0)
        changes.push(`${object.kind} ${name} differs at ${paths.slice(0, 5).join(", ")}`);
    }
    if (changes.length === 0) return finding("Drifted", "False", "InSync", "The objects match the release.");
    const message = `${changes.join("; ")}. Put lasting changes into spec.values. Restore the release with: ${REDEPLOY}`;
    return finding("Drifted", "True", "EditedByHand", message);
  }

  #report(
    hub: JupyterHubObject,
    release: ReleaseRecord | undefined,
    findings: readonly Finding[],
    signal: AbortSignal,
  ): Promise<JupyterHubObject> {
    const fields = { observedGeneration: hub.metadata.generation ?? 0, ...(release && { release }) };
    const unchecked = finding("Drifted", "Unknown", "NotReleased", "There is no release to compare with.");
    const all = findings.some(({ type }) => type === "Drifted") ? findings : [...findings, unchecked];
    return writeStatus(this.#context, hub, { owner: "release", fields, findings: all }, signal);
  }

  async #remove(hub: JupyterHubObject, signal: AbortSignal): Promise<undefined> {
    const { client } = this.#context;
    if (!hub.metadata.finalizers?.includes(FINALIZER)) return undefined;
    if ((await claimNamespace(client, signal)) && !isUnmanaged(await this.#history(signal)))
      await removeRelease(this.#context, this.#options, signal);
    this.#manifest = undefined;
    const latest = await client.find(JUPYTER_HUBS, hub.metadata, { signal });
    if (latest) await removeFinalizer(client, JUPYTER_HUBS, latest, FINALIZER, { signal });
    return undefined;
  }
}
