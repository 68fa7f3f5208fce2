/** Writes a backup's objects to the API. Every step can be repeated. */
import { ENVIRONMENT_RESTORING_ANNOTATION, type SoftwareEnvironmentStatus } from "@cluster-os/api";
import type { AnyObject, KubeClient, OwnerReference, Resource } from "@cluster-os/kube";
import { isOutage, KubeError } from "@cluster-os/kube/error";
import { resourceOf } from "@cluster-os/kube/resource";
import { delay } from "@cluster-os/std/drivers";
import { kindOf, partOf, titleOf, type ClusterState } from "../../state/format.ts";
import {
  actionFor,
  desiredObject,
  isOwn,
  notesOn,
  objectsToRestore,
  type Adjustments,
  type ObjectAction,
} from "../../restore/plan-objects.ts";
import type { Session } from "./session.ts";

export interface PlannedObject {
  readonly saved: AnyObject;
  readonly resource: Resource;
  readonly action: ObjectAction;
  readonly notes: readonly string[];
}

/** A new CRD, a namespace's default ServiceAccount and a webhook's pod each take a moment to appear. */
const ATTEMPTS = 6;

/** Controllers create these in every new namespace, and may be faster than the restore. */
const CREATED_MEANWHILE = /^(ServiceAccount .*\/default|(LimitRange|ResourceQuota) .*\/cluster-os)$/;

export async function planObjects(
  { call }: Session,
  state: ClusterState,
  adjustments: Adjustments,
): Promise<readonly PlannedObject[]> {
  const planned: PlannedObject[] = [];
  for (const saved of objectsToRestore(state.items)) {
    const resource = resourceOf(saved, state.resources) as Resource;
    const live = await call(`read ${titleOf(saved)}`, (client) => client.find(resource, saved.metadata));
    const action = actionFor(desiredObject(saved, live, adjustments), live);
    planned.push({ saved, resource, action, notes: notesOn(saved, live) });
  }
  return planned;
}

/** Returns a message for each object that could not be restored. One such object does not hold up the others. */
export async function restoreObjects(
  session: Session,
  planned: readonly PlannedObject[],
  adjustments: Adjustments,
): Promise<readonly string[]> {
  const byOldUid = new Map(planned.map((one) => [one.saved.metadata.uid, one]));
  const owned = planned.filter(({ saved, action }) => saved.metadata.ownerReferences && action !== "keep");
  return [
    ...(await writeAll(session, planned, (client, one) => writeObject(client, one, adjustments))),
    ...(await writeAll(session, owned, (client, one) => linkOwners(client, one, byOldUid))),
  ];
}

async function writeAll(
  { call, progress, retryMs }: Session,
  planned: readonly PlannedObject[],
  write: (client: KubeClient, object: PlannedObject) => Promise<void>,
): Promise<readonly string[]> {
  const pending = new Map(planned.map((one) => [one, ""]));
  for (let attempt = 0; attempt < ATTEMPTS && pending.size > 0; attempt++) {
    await delay(attempt * retryMs);
    for (const one of pending.keys()) {
      progress.statusLines([`${planned.length - pending.size} of ${planned.length} objects`]);
      await call(`restore ${titleOf(one.saved)}`, async (client) => {
        try {
          await write(client, one);
          pending.delete(one);
        } catch (error) {
          if (!(error instanceof KubeError)) throw error;
          // An application's kind can be unavailable until its own pods, which come later, are running.
          if (isOutage(error) && (error.status === undefined || kindOf(one.saved) === one.saved.kind))
            throw error;
          pending.set(one, error.message);
        }
      });
    }
  }
  return [...pending.values()];
}

async function writeObject(
  client: KubeClient,
  planned: PlannedObject,
  adjustments: Adjustments,
): Promise<void> {
  const { saved, resource } = planned;
  let live = await client.find(resource, saved.metadata);
  const desired = desiredObject(saved, live, adjustments);
  if (!live)
    live = await client.create(resource, kindOf(saved) === "SoftwareEnvironment" ? paused(desired) : desired);
  else if (actionFor(desired, live) === "replace") await replace(client, planned, desired, live);
  if (live.metadata.annotations?.[ENVIRONMENT_RESTORING_ANNOTATION] !== undefined)
    await resumeEnvironment(client, planned, live);
}

async function replace(
  client: KubeClient,
  { resource, action }: PlannedObject,
  desired: AnyObject,
  live: AnyObject,
): Promise<void> {
  const title = titleOf(desired);
  if (action !== "replace" && !isOwn(desired) && !CREATED_MEANWHILE.test(title))
    throw new KubeError(`${title} has changed since the plan was shown, and was not replaced`, {
      status: 409,
    });
  if (live["immutable"] === true) {
    await client.delete(resource, live.metadata);
    await client.create(resource, desired);
    return;
  }
  const labels = { ...live.metadata.labels, ...desired.metadata.labels };
  const annotations = { ...live.metadata.annotations, ...desired.metadata.annotations };
  await client.replace(resource, { ...desired, metadata: { ...live.metadata, labels, annotations } });
}

function paused(object: AnyObject): AnyObject {
  const annotations = { ...object.metadata.annotations, [ENVIRONMENT_RESTORING_ANNOTATION]: "true" };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

/** workspace-operator adopts the versions in the status, instead of solving again and perhaps choosing other packages. */
async function resumeEnvironment(
  client: KubeClient,
  { saved, resource }: PlannedObject,
  { metadata }: AnyObject,
): Promise<void> {
  const {
    id,
    solution,
    versions,
    architectures,
    conditions = [],
  } = partOf<SoftwareEnvironmentStatus>(saved, "status");
  const current = conditions
    .filter(({ observedGeneration }) => observedGeneration === saved.metadata.generation)
    .map((condition) => ({ ...condition, observedGeneration: metadata.generation }));
  const status = { id, solution, versions, architectures, conditions: current };
  await client.patch(resource, metadata, { status }, { subresource: "status" });
  await client.patch(resource, metadata, {
    metadata: { annotations: { [ENVIRONMENT_RESTORING_ANNOTATION]: null } },
  });
}

async function linkOwners(
  client: KubeClient,
  { saved, resource }: PlannedObject,
  byOldUid: ReadonlyMap<string | undefined, PlannedObject>,
): Promise<void> {
  const live = await client.find(resource, saved.metadata);
  if (!live || live.metadata.ownerReferences) return;
  const ownerReferences: OwnerReference[] = [];
  for (const reference of saved.metadata.ownerReferences ?? []) {
    const owner = byOldUid.get(reference.uid);
    const uid = owner && (await client.find(owner.resource, owner.saved.metadata))?.metadata.uid;
    if (uid !== undefined) ownerReferences.push({ ...reference, uid });
  }
  if (ownerReferences.length > 0)
    await client.patch(resource, saved.metadata, { metadata: { ownerReferences } });
}
