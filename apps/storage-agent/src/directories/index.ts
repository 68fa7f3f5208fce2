/** Reconciles homes, project folders and volumes in the shared file system. Only the node that leads Ceph does this. */
import { DIRECTORIES_FILE, DirectoriesSpec, type DirectoriesStatus } from "@cluster-os/api";
import { fileChanged } from "@cluster-os/host";
import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import { describeError, parseJson } from "@cluster-os/std";
import { readFileIfExists } from "@cluster-os/std/drivers";
import type { StorageContext, StorageComponent } from "../context.ts";
import { describeDirectories, planDirectories } from "./plan.ts";
import { applyAction, createLayout, hasUserFiles, readEntries, type TreeOptions } from "./tree.ts";

export interface DirectoriesOptions {
  readonly specFile?: string;
  readonly skeleton?: string;
  readonly attributePrefix?: string;
}

const REFRESH_MS = 30_000;
const RETRY_MS = 5000;
const NO_DIRECTORIES: DirectoriesSpec = { version: 1, homes: [], volumes: [], removeVolumes: [] };

export function openDirectories(
  context: StorageContext,
  { specFile = DIRECTORIES_FILE, skeleton = "/etc/skel", attributePrefix = "ceph." }: DirectoriesOptions = {},
): StorageComponent<DirectoriesStatus> {
  const { clock, logger, probe } = context;
  let status: DirectoriesStatus | undefined;
  let last: { readonly text: string | undefined; readonly nextAt: number } | undefined;
  /** The mount on which the top-level directories were last checked. */
  let layout: { readonly mountId: string | undefined } | undefined;

  /** Returns whether every action succeeded. */
  async function reconcileTree(tree: TreeOptions, text: string | undefined): Promise<boolean> {
    const mountId = context.mount().id;
    if (layout === undefined || layout.mountId !== mountId) await createLayout(tree);
    layout = { mountId };
    const spec = parseSpec(text);
    const groups = spec?.groups?.map(({ name }) => name) ?? [];
    let entries = await readEntries(tree, groups);
    const actions = planDirectories(spec ?? NO_DIRECTORIES, entries);
    const errors = new Map<string, string>();
    for (const action of actions) {
      if (errors.has(action.path)) continue;
      try {
        await applyAction(tree, action);
        logger.info("directory changed", action);
      } catch (error) {
        tree.signal.throwIfAborted();
        errors.set(action.path, describeError(error));
        logger.warn("cannot change a directory", { ...action, error: describeError(error) });
      }
    }
    if (actions.length > 0) entries = await readEntries(tree, groups);
    status = {
      hasUserFiles: await hasUserFiles(tree),
      observedAt: new Date(clock.wallTime()).toISOString(),
      ...describeDirectories(spec ?? NO_DIRECTORIES, entries, errors),
      ...(spec === undefined && {
        message: `${specFile} is invalid or from a newer release, so no directory is changed; upgrade this node`,
      }),
    };
    return errors.size === 0;
  }

  return {
    triggers: [context.changed, fileChanged(specFile)],
    status: () => status,
    async reconcile(signal) {
      const root = context.adminRoot();
      const nodeName = context.nodeName();
      if (root === undefined || nodeName === undefined) {
        status = last = layout = undefined;
        return RESYNC_MS;
      }
      const text = (await readFileIfExists(specFile))?.toString("utf8");
      if (last !== undefined && last.text === text && clock.now() < last.nextAt)
        return last.nextAt - clock.now();
      const timeouts = context.timeouts();
      let isDone = false;
      try {
        isDone = await reconcileTree(
          { root, skeleton, attributePrefix, nodeName, probe, timeouts, signal },
          text,
        );
      } catch (error) {
        layout = undefined;
        if (status !== undefined) status = { ...status, message: describeError(error).slice(0, 1024) };
        throw error;
      } finally {
        last = { text, nextAt: clock.now() + (isDone ? REFRESH_MS : timeouts.ms(RETRY_MS)) };
      }
      return last.nextAt - clock.now();
    },
  };
}

function parseSpec(text: string | undefined): DirectoriesSpec | undefined {
  if (text === undefined) return NO_DIRECTORIES;
  return parseJson(DirectoriesSpec, text);
}
