import { STORAGE_STATE_DIRECTORY } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";

/** What a client loses with a node, of three that each have a disk and a monitor. */
export type Role = "disk" | "monitor" | "metadata";

/** The node of the active metadata server, among three that all have a monitor. */
export async function metadataMachine(machines: readonly Machine[]): Promise<Machine> {
  const names = await Promise.all(machines.map(async (machine) => (await machine.run(["hostname"])).trim()));
  const login = [`--conf=${STORAGE_STATE_DIRECTORY}/ceph.conf`, `--name=client.admin.${names[0]}`];
  // For example: home:1 {0=node-n-abcdefghij=up:active} 2 up:standby
  const state = (await machines[0]?.run(["ceph", ...login, "mds", "stat"])) ?? "";
  const active = machines.find((_, at) => state.includes(`${names[at]}=up:active`));
  if (!active) throw new Error(`no metadata server is active: ${state}`);
  return active;
}

/** Whether the kernel's client on `client` uses the monitor on `node`. */
export async function usesMonitor(client: Machine, node: Machine): Promise<boolean> {
  const address = /inet (\S+?)\//.exec(await node.run(["ip", "-4", "address", "show", "cos0"]))?.[1];
  const filter = ["state", "established", "dst", `${address}:3300`];
  const sockets = await client.run(["ss", "--no-header", "--tcp", "--processes", ...filter]);
  // The kernel's sockets belong to no process.
  return sockets.split("\n").some((line) => line !== "" && !line.includes("users:"));
}
