import { NETBOOT_PORTS, NETBOOT_PORTS_PATH } from "@cluster-os/api";
import { readFileIfExists } from "@cluster-os/std/drivers";

/** The ports of network boot while it runs. An unprivileged process writes the file, so it cannot name other ports. */
export async function readNetbootPorts(path: string = NETBOOT_PORTS_PATH): Promise<readonly string[]> {
  const lines = (await readFileIfExists(path))?.toString("utf8").split("\n") ?? [];
  return NETBOOT_PORTS.filter((port) => lines.includes(port));
}
