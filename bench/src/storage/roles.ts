import { STORAGE_STATE_DIRECTORY } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";

/** What a client loses with a node, of three that each have a disk and a monitor. Each role includes the earlier ones. */
export type Role = "disk" | "monitor" | "metadata";

export interface Roles {
  /** Has the active metadata server. */
  readonly metadata: Machine;
  /** Has the leading monitor. */
  readonly leader: Machine;
}

/** For three machines that all have a monitor. */
export async function findRoles(machines: readonly Machine[]): Promise<Roles> {
  const names = await Promise.all(machines.map(async (machine) => (await machine.run(["hostname"])).trim()));
  const find = async (daemon: string, pattern: (name: string) => string): Promise<Machine> => {
    const login = [`--conf=${STORAGE_STATE_DIRECTORY}/ceph.conf`, `--name=client.admin.${names[0]}`];
    const state = (await machines[0]?.run(["ceph", ...login, daemon, "stat"])) ?? "";
    const found = machines[names.findIndex((name) => new RegExp(pattern(name)).test(state))];
    if (!found) throw new Error(`no ${daemon} is active: ${state}`);
    return found;
  };
  return {
    // For example: home:1 {0=node-n-abcdefghij=up:active} 2 up:standby
    metadata: await find("mds", (name) => `${name}=up:active`),
    leader: await find("mon", (name) => `leader \\d+ \\S*${name},`),
  };
}

/** Whether the kernel's client on `client` uses the monitor on `node`. */
export async function usesMonitor(client: Machine, node: Machine): Promise<boolean> {
  const address = /inet (\S+?)\//.exec(await node.run(["ip", "-4", "address", "show", "cos0"]))?.[1];
  const filter = ["state", "established", "dst", `${address}:3300`];
  const sockets = await client.run(["ss", "--no-header", "--tcp", "--processes", ...filter]);
  // The kernel's sockets belong to no process.
  return sockets.split("\n").some((line) => line !== "" && !line.includes("users:"));
}
