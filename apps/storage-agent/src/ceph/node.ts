import type { StorageNodeSpec } from "@cluster-os/api";
import type { Clock, Logger, Timeouts } from "@cluster-os/std";
import { clientEntity, type CephLayout, type StorageRoots } from "@cluster-os/storage";
import type { CephLogin, CephSend, Host } from "../host.ts";

/** This node in one Ceph cluster. The fsid, name and address in `desired()` never change. */
export interface CephNode {
  desired(): StorageNodeSpec;
  readonly roots: StorageRoots;
  readonly layout: CephLayout;
  readonly timeouts: Timeouts;
  readonly host: Host;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The pause between passes while something changes, and between the probes of a daemon or a mount. */
export const BUSY_MS = 1_000;
export const IDLE_MS = 5_000;

/** Returns the pause after a check that found a mount or an OSD healthy. A very slow node checks less often, to save CPU time. */
export function healthyPauseMs({ timeouts }: CephNode): number {
  return timeouts.scale >= 5 ? 5 * IDLE_MS : IDLE_MS;
}

export function loginAs({ layout, timeouts }: CephNode, entity: string): CephLogin {
  return { conf: layout.conf, entity, keyring: layout.keyring(entity), timeoutMs: timeouts.ms(10_000) };
}

export function clientLogin(node: CephNode): CephLogin {
  return loginAs(node, clientEntity(node.desired().node.name).name);
}

/** Connects to Ceph for the duration of `use`. */
export async function withCeph<T>(
  { host }: CephNode,
  login: CephLogin,
  use: (send: CephSend) => Promise<T>,
): Promise<T> {
  using connection = await host.connectCeph(login);
  return await use(connection.send);
}

/** Runs a program that works on the local disk. */
export function runLocal({ host, timeouts }: CephNode, program: string, ...args: string[]): Promise<string> {
  return host.run(program, args, timeouts.ms(180_000));
}

/** Hands a directory to Ceph's daemons and flushes it to disk. */
export async function handOver(node: CephNode, directory: string): Promise<void> {
  await runLocal(node, "chown", "--recursive", "--no-dereference", "ceph:ceph", directory);
  await runLocal(node, "sync", "--file-system", directory);
}
