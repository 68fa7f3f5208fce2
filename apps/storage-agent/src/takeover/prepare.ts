/**
 * The part of a recovery that needs Ceph's daemons stopped. It runs when the agent starts, so it resumes after a power cut.
 * The write of the desired state commits it; until then, only a draft has changed.
 */
import { rm, stat } from "node:fs/promises";
import type { StorageNodeSpec } from "@cluster-os/api";
import { describeError, type Rng } from "@cluster-os/std";
import { readTextIfExists, writeFileAtomic } from "@cluster-os/std/drivers";
import {
  countUncovered,
  mappingArguments,
  desiredAfterTakeover,
  generateCephKey,
  keyOfKeyring,
  OsdDump,
} from "@cluster-os/storage";
import { z } from "zod";
import { controlUnit, unitOf } from "../ceph/daemon.ts";
import { listLocalOsds, type LocalOsd } from "../ceph/local-osds.ts";
import { handOver, runLocal, type CephNode } from "../ceph/node.ts";
import { makeDirectory, readJson } from "../drivers/files.ts";
import { draftFromMonitor, draftFromOsds, type Draft } from "./draft.ts";

const PRIVATE = { mode: 0o600 };

const TakeoverRequest = z.object({
  id: z.int(),
  isRebuilt: z.boolean(),
  lost: z.array(z.string()).readonly(),
  /** Why the agent has stopped trying. */
  error: z.string().optional(),
});
export type TakeoverRequest = z.infer<typeof TakeoverRequest>;

export function readRequest({ layout }: CephNode): Promise<TakeoverRequest | undefined> {
  return readJson(`${layout.cluster}/takeover-request.json`, TakeoverRequest);
}

export function writeRequest({ layout }: CephNode, request: TakeoverRequest): Promise<void> {
  return writeFileAtomic(`${layout.cluster}/takeover-request.json`, JSON.stringify(request), PRIVATE);
}

export function isPending({ id, error }: TakeoverRequest, desired: StorageNodeSpec): boolean {
  return error === undefined && id > (desired.takeover?.id ?? 0);
}

export function draftPath({ layout }: CephNode, id: number): string {
  return `${layout.data("mon")}.draft-${id}`;
}

/** Executes a pending request. Resolves to whether there was one. */
export async function prepareTakeover(node: CephNode, rng: Rng): Promise<boolean> {
  const request = await readRequest(node);
  if (request === undefined || !isPending(request, node.desired())) return false;
  const draft = { store: draftPath(node, request.id), scratch: `${node.layout.keys}/takeover` };
  const remove = (path: string): Promise<void> => rm(path, { recursive: true, force: true });
  for (const path of Object.values(draft)) await remove(path);
  await makeDirectory(draft.scratch, 0o700);
  const desired = await build(node, request, draft, rng).catch(async (error: unknown) => {
    await remove(draft.store);
    await writeRequest(node, { ...request, error: describeError(error) });
  });
  await remove(draft.scratch);
  if (desired === undefined) return true;
  await writeFileAtomic(
    `${node.layout.keys}/desired.before-recovery-${request.id}.json`,
    JSON.stringify(node.desired()),
    PRIVATE,
  );
  await writeFileAtomic(`${node.roots.state}/desired.json`, JSON.stringify(desired), PRIVATE);
  node.logger.warn("this node is now Ceph's only monitor", { ...request });
  return true;
}

async function build(
  node: CephNode,
  { id, isRebuilt, lost }: TakeoverRequest,
  draft: Draft,
  rng: Rng,
): Promise<StorageNodeSpec> {
  const desired = node.desired();
  // A restarted OSD also has a new identity on the network, so lost OSDs that return cannot send it their maps.
  const units = [unitOf("mds"), unitOf("mgr"), "cluster-os-ceph-osd@*.service", unitOf("osd"), unitOf("mon")];
  await Promise.all(units.map((unit) => controlUnit(node, "stop", unit)));
  const local = await presentOsds(node);
  const monitorKey = isRebuilt
    ? (desired.monitorKey ?? generateCephKey(rng))
    : keyOfKeyring((await readTextIfExists(`${node.layout.data("mon")}/keyring`)) ?? "");
  if (monitorKey === undefined)
    throw new Error(`${node.layout.data("mon")}/keyring is missing or has no key`);
  await (isRebuilt ? draftFromOsds(node, draft, local, monitorKey) : draftFromMonitor(node, draft));
  const remote = (desired.members ?? [])
    .filter(({ name }) => name !== desired.node.name && !lost.includes(name))
    .flatMap(({ osd, disks = [] }) => [...(osd ? [osd] : []), ...disks]);
  const abandoned = await findLostOsds(
    node,
    draft,
    [...local, ...remote].map(({ uuid }) => uuid),
  );
  await handOver(node, draft.store);
  const lostOsds = [...new Set([...(desired.takeover?.lostOsds ?? []), ...abandoned])];
  return desiredAfterTakeover(desired, { lost, monitorKey, takeover: { id, isRebuilt, lostOsds } });
}

/** Leaves out the OSDs whose disks are not connected. */
async function presentOsds({ layout }: CephNode): Promise<LocalOsd[]> {
  const present: LocalOsd[] = [];
  for (const osd of await listLocalOsds(layout))
    if (await stat(`${osd.directory}/block`).catch(() => undefined)) present.push(osd);
  return present;
}

/** Throws unless the surviving OSDs have a replica of everything. */
async function findLostOsds(
  node: CephNode,
  { store, scratch }: Draft,
  surviving: readonly string[],
): Promise<string[]> {
  const map = `${scratch}/osdmap`;
  await runLocal(node, "ceph-monstore-tool", store, "get", "osdmap", "--", "--out", map);
  const tool = (...args: string[]): Promise<string> => runLocal(node, "osdmaptool", map, ...args);
  const { osds } = OsdDump.pick({ osds: true }).parse(JSON.parse(await tool("--dump", "json")));
  const ids = osds.filter(({ uuid }) => surviving.includes(uuid)).map(({ osd }) => osd);
  const mappings: string[] = [];
  for (const args of mappingArguments(ids)) mappings.push(await tool(...args));
  const { uncovered, total } = countUncovered(mappings.join("\n"), ids);
  if (total === 0 || uncovered > 0)
    throw new Error(
      `the surviving nodes have no complete copy of ${uncovered} of Ceph's ${total} placement groups. Bring back another storage node, or restore a backup`,
    );
  return osds.filter(({ osd }) => !ids.includes(osd)).map(({ uuid }) => uuid);
}
