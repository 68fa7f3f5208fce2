/** The requests with which a server finds the backup disk in any node, and gets access to it. */
import { readFile } from "node:fs/promises";
import { BACKUP_DISK_LABEL, BACKUP_DISK_PORT, type BackupDiskAccess } from "@cluster-os/api";
import { compareText, describeError } from "@cluster-os/std";
import type { ModuleContext } from "../module.ts";
import { PeerApiError, type PeerHandler } from "../peer-api/protocol.ts";
import { DIRECTORY, findLocalDisks, serveLocalDisk } from "./disk.ts";

const FIND = "find-backup-disk";
const SERVE = "serve-backup-disk";
const MEASURE = "measure-backup-disk";
/** A sleeping disk must spin up. */
const TIMEOUT_MS = 45_000;

export interface DiskPeer {
  readonly name: string;
  readonly address: string;
  readonly request: (topic: string) => Promise<string>;
}

export function diskHandlers({
  view,
  timeouts,
}: Pick<ModuleContext, "view" | "timeouts">): Record<string, PeerHandler> {
  const forServers =
    (handle: (signal: AbortSignal) => Promise<string>): PeerHandler =>
    async (from, _, signal) => {
      if (!view.isServer(from)) throw new PeerApiError(403, "only a server can use the backup disk");
      return Buffer.from(await handle(timeouts.signal(TIMEOUT_MS, signal)));
    };
  let serving: Promise<string> | undefined;
  return {
    [FIND]: forServers(async (signal) => (await findLocalDisks(signal)).map(({ uuid }) => uuid).join()),
    [MEASURE]: forServers(() => readFile(`${DIRECTORY}/used`, "utf8")),
    [SERVE]: forServers(async (signal) => {
      if (view.selfAddress === undefined) throw new PeerApiError(503, "it has no mesh address yet");
      return (serving ??= serveLocalDisk(view.selfAddress, signal).finally(() => (serving = undefined)));
    }),
  };
}

/** The members that may be running, including this node. */
export function diskPeers(
  { view, peers, self, timeouts }: ModuleContext,
  handlers: Record<string, PeerHandler>,
  signal: AbortSignal,
): DiskPeer[] {
  const body = new Uint8Array();
  return view
    .members()
    .filter(({ member }) => member.status === "alive" || member.status === "suspect")
    .map(({ member: { name, nodeId: to }, meshAddress: address }) => ({
      name,
      address,
      request: async (topic) => {
        const local = to === self ? handlers[topic] : undefined;
        const response =
          local?.(self, body, signal) ??
          peers.request({ to, address, topic, body, signal: timeouts.signal(TIMEOUT_MS, signal) });
        return Buffer.from(await response).toString();
      },
    }));
}

export async function openBackupDisk(peers: readonly DiskPeer[]): Promise<BackupDiskAccess> {
  // If several nodes see the same disk, all servers must choose the same one.
  const sorted = peers.toSorted((left, right) => compareText(left.name, right.name));
  const found = await Promise.all(sorted.map((peer) => peer.request(FIND).catch(() => "")));
  const holders = sorted.filter((_, index) => found[index] !== "");
  const [holder] = holders;
  if (!holder) throw new PeerApiError(409, `no reachable node has a disk labeled ${BACKUP_DISK_LABEL}`);
  if (new Set(found.join().split(",").filter(Boolean)).size > 1)
    throw new PeerApiError(
      409,
      `several backup disks are connected, to ${holders.map(({ name }) => name).join(" and ")}; disconnect all but one`,
    );
  const password = await holder.request(SERVE).catch((error: unknown) => {
    throw new PeerApiError(409, `${holder.name} cannot serve the disk: ${describeError(error)}`);
  });
  // An earlier release does not know this request.
  const usedPercent = Number(await holder.request(MEASURE).catch(() => "")) || undefined;
  return { node: holder.name, url: `http://${holder.address}:${BACKUP_DISK_PORT}/`, password, usedPercent };
}
