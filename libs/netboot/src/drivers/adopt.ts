/** Version 0.2.0 stored the installer without a digest. A server records one, once in the life of a cluster. */
import { join } from "node:path";
import { NETBOOT_ADOPTED_MARKER, NETBOOT_NO_INSTALLER } from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import { writeFileAtomic } from "@cluster-os/std/drivers";
import type { Digests } from "./cluster.ts";
import { digestOfImage, imageIn } from "./files.ts";
import type { NetbootHost } from "./host.ts";
import { lock } from "./lock.ts";

/** Another server may be reading the installer for the same purpose. */
const LOCK_SECONDS = 300;

/** The program of cluster-os-netboot-adopt.service. */
export async function adoptInstaller(host: NetbootHost): Promise<void> {
  const shared = await host.sharedDirectory();
  if (shared !== undefined && (await adoptedDigests(host, shared)).live !== undefined)
    await writeFileAtomic(join(host.state, NETBOOT_ADOPTED_MARKER), "", { mode: 0o600 });
}

/** The recorded digests. The packages of 0.2.0 need none, because a node offers only those of its own version. */
export async function adoptedDigests(host: NetbootHost, shared: string): Promise<Digests> {
  const digests = await host.digests();
  if (digests.live !== undefined || !(await host.isServer())) return digests;
  host.log("Looking for an installer that version 0.2.0 stored ...");
  await using held = await lock(shared, LOCK_SECONDS);
  if (held && (await host.digests()).live === undefined) {
    const digest = await digestToTrust(host, join(shared, "live"));
    // An outage looks like a missing installer, and the record is final.
    if ((await host.sharedDirectory()) === undefined)
      throw new CommandError("shared storage does not respond");
    await host.recordDigest("live", digest ?? NETBOOT_NO_INSTALLER);
    host.log(digest === undefined ? "There is no intact one." : `Recorded its digest, ${digest}.`);
  }
  return host.digests();
}

/** Prefers this node's copy of the same image, which no other node can change. */
async function digestToTrust(host: NetbootHost, directory: string): Promise<string | undefined> {
  const [own, stored] = [await imageIn(host.localImage), await imageIn(directory)];
  if (!stored) return undefined;
  return (own?.builtAt === stored.builtAt ? await digestOfImage(own) : undefined) ?? digestOfImage(stored);
}
