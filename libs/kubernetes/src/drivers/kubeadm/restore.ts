import { describeError } from "@cluster-os/std";
import type { RestoreRequest, RestoreSource } from "../../distribution.ts";
import { KubernetesError } from "../../errors.ts";
import { peerUrl } from "../../plan/etcd.ts";
import { planRestore, restoreArguments, type RestoreObserved } from "../../plan/restore.ts";
import { CONTROL_PLANE_PODS, PATHS, STATE_DIRECTORY, UNITS } from "../../settings.ts";
import type { Context } from "../context.ts";
import { execute, systemctl } from "../host/programs.ts";
import { readPlacement } from "./host-setup.ts";
import { recoverLocalData } from "../etcd/local-data.ts";
import { waitForLocalApiServer } from "./wait-for-local-api-server.ts";
import { moveToArchive } from "./archive.ts";
import { pollOn } from "../host/timeouts.ts";
import { upgradeRestoredObjects } from "./cluster-objects.ts";
import { manifestVersion } from "./upgrade.ts";
import { replaceManifest, stopControlPlane } from "./static-pods.ts";

const WORK = `${STATE_DIRECTORY}/restore`;
const SAVED_MANIFESTS = `${WORK}/manifests`;
const SOURCE = `${WORK}/source.db`;
const LOCAL_COPY = `${WORK}/own`;
const RESTORED = `${WORK}/restored`;
/** The ID of the restore that these files belong to. */
const ID = `${WORK}/id`;
/** Allows for copying several hundred megabytes on a slow disk. */
const COPY_TIMEOUT_MS = 300_000;
const UPGRADE_TIMEOUT_MS = 60_000;

/**
 * Recreates etcd with this node as its only member, from its own data or from a snapshot, and restarts the control plane. The
 * previous data is archived unchanged. After an interruption at any point, the next call resumes the restore.
 */
export async function restore(
  context: Context,
  { id, source }: RestoreRequest,
  signal: AbortSignal,
): Promise<void> {
  const placement = await readPlacement(context);
  await startRestore(context, id, source, signal);
  for (;;) {
    const { kind } = planRestore(await observe(context));
    context.logger.info("restoring etcd", { step: kind });
    switch (kind) {
      case "refuse":
        throw new KubernetesError("this node has no control plane to restore");
      case "keep-manifests":
        await saveManifests(context);
        break;
      case "stop":
        await stopControlPlane(context, signal);
        break;
      case "keep-source":
        await saveSource(context, source, signal);
        break;
      case "set-aside":
        await archiveData(context);
        break;
      case "restore":
        await restoreData(context, source, placement, signal);
        break;
      case "start":
        await restoreManifests(context, signal);
        await waitForLocalApiServer(context, placement, signal);
        await upgradeSnapshot(context, source, signal);
        // The remaining files mark the restore as complete.
        for (const path of [SAVED_MANIFESTS, SOURCE]) await context.host.remove(path);
        return;
      default:
        kind satisfies never;
    }
  }
}

/** A failure only prevents further joins, so it must not keep the administrator from the restored API. */
async function upgradeSnapshot(context: Context, source: RestoreSource, signal: AbortSignal): Promise<void> {
  const version = await manifestVersion(context);
  if (source.kind !== "snapshot" || version === undefined) return;
  const options = {
    what: `the snapshot's objects to be upgraded to ${version}`,
    timeoutMs: UPGRADE_TIMEOUT_MS,
    everyMs: 1000,
    signal,
  };
  try {
    await pollOn(
      context.host,
      () => upgradeRestoredObjects(context, version, signal).then(() => true),
      options,
    );
  } catch (error) {
    signal.throwIfAborted();
    context.logger.warn("nodes may fail to join until the snapshot is restored again", {
      reason: describeError(error),
    });
  }
}

/** Discards the state of an earlier restore, except its saved manifests, which are still needed. */
async function startRestore(
  context: Context,
  id: string,
  source: RestoreSource,
  signal: AbortSignal,
): Promise<void> {
  const { host } = context;
  if ((await host.readFile(ID)) === id) return;
  // Validate the snapshot before changing anything, so that an invalid file does not stop the control plane.
  if (source.kind === "snapshot")
    await execute(context, "etcdutl", ["snapshot", "status", source.path], signal);
  await host.makeFolder(WORK, 0o700);
  for (const path of [RESTORED, SOURCE]) await host.remove(path);
  await host.writeFile(ID, id, 0o600);
}

async function observe({ host }: Context): Promise<RestoreObserved> {
  const podsIn = async (directory: string): Promise<readonly string[]> =>
    (await host.list(directory)).flatMap((name) => (name.endsWith(".yaml") ? [name.slice(0, -5)] : []));
  return {
    manifests: await podsIn(PATHS.manifests),
    savedManifests: await podsIn(SAVED_MANIFESTS),
    hasSource: (await host.list(WORK)).includes("source.db"),
    hasData: (await host.list(PATHS.etcdDirectory)).length > 0,
    isRestored: (await host.list(WORK)).includes("restored"),
  };
}

async function saveManifests({ host }: Context): Promise<void> {
  for (const pod of CONTROL_PLANE_PODS) {
    const manifest = await host.readFile(`${PATHS.manifests}/${pod}.yaml`);
    if (manifest !== undefined) await host.writeFile(`${SAVED_MANIFESTS}/${pod}.yaml`, manifest, 0o600);
  }
}

/** Copies the source atomically: an interrupted copy keeps its temporary name. */
async function saveSource(context: Context, source: RestoreSource, signal: AbortSignal): Promise<void> {
  const from = source.kind === "own" ? await localData(context, signal) : source.path;
  const temporary = `${SOURCE}.draft`;
  await context.host.remove(temporary);
  await execute(context, "cp", ["--", from, temporary], signal, COPY_TIMEOUT_MS);
  await execute(context, "sync", ["--", temporary], signal, COPY_TIMEOUT_MS);
  // A snapshot was validated before the stop. etcd's own database cannot be validated while etcd has it open.
  if (source.kind === "own") await requireReadable(context, temporary, signal);
  await context.host.move(temporary, SOURCE);
  await context.host.remove(LOCAL_COPY);
}

/** Validates the database before the data is archived. Otherwise each retry would archive another copy and fill the disk. */
async function requireReadable(context: Context, file: string, signal: AbortSignal): Promise<void> {
  try {
    await execute(context, "etcdutl", ["snapshot", "status", file], signal, COPY_TIMEOUT_MS);
  } catch (error) {
    signal.throwIfAborted();
    context.logger.warn("etcd's data cannot be read", { reason: describeError(error) });
    throw new KubernetesError("the etcd data on this server is damaged and cannot be read");
  }
}

/** Returns the local database with the write-ahead log applied, or the database alone if the log cannot be read. */
async function localData(context: Context, signal: AbortSignal): Promise<string> {
  try {
    return await recoverLocalData(context, LOCAL_COPY, signal);
  } catch (error) {
    signal.throwIfAborted();
    context.logger.warn("cannot read etcd's log; the most recent writes may be lost", {
      reason: describeError(error),
    });
    return `${PATHS.etcdDirectory}/member/snap/db`;
  }
}

async function archiveData(context: Context): Promise<void> {
  const names = await context.host.list(PATHS.etcdDirectory);
  await moveToArchive(context, { etcd: names.map((name) => `${PATHS.etcdDirectory}/${name}`) });
}

async function restoreData(
  context: Context,
  source: RestoreSource,
  { nodeName, meshAddress }: { readonly nodeName: string; readonly meshAddress: string },
  signal: AbortSignal,
): Promise<void> {
  const args = restoreArguments({
    file: SOURCE,
    hasHash: source.kind === "snapshot",
    nodeName,
    peerUrl: peerUrl(meshAddress),
    dataDirectory: PATHS.etcdDirectory,
  });
  await execute(context, "etcdutl", args, signal, COPY_TIMEOUT_MS);
  await context.host.writeFile(RESTORED, "yes\n", 0o600);
}

async function restoreManifests(context: Context, signal: AbortSignal): Promise<void> {
  const { host } = context;
  for (const pod of CONTROL_PLANE_PODS) {
    const manifest = await host.readFile(`${SAVED_MANIFESTS}/${pod}.yaml`);
    if (manifest !== undefined) await replaceManifest(host, pod, manifest);
  }
  await systemctl(context, "start", UNITS.kubelet, signal);
}
