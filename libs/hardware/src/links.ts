import { join } from "node:path";
import type { NodeCapabilities } from "@cluster-os/api";
import { isUnderlayInterface } from "@cluster-os/mesh/drivers";
import { listNames, readNumber, readText } from "./kernel-files.ts";

type Link = NonNullable<NodeCapabilities["links"]>[number];

/** Lists the host's own network interfaces. Mesh and container interfaces are transient and omitted. */
export async function readLinks(root: string): Promise<readonly Link[]> {
  const directory = join(root, "sys/class/net");
  const names = (await listNames(directory)).filter((name) => isUnderlayInterface(name, root));
  const links = await Promise.all(names.map((name) => readLink(directory, name)));
  return links.filter((link) => link !== undefined);
}

async function readLink(directory: string, name: string): Promise<Link | undefined> {
  const path = join(directory, name);
  const mtu = await readNumber(join(path, "mtu"));
  // Files such as bonding_masters are not interfaces.
  if (mtu === undefined) return undefined;
  const mac = await readText(join(path, "address"));
  const speed = await readNumber(join(path, "speed"));
  // Without a carrier, the driver reports -1 or nothing.
  return { name, mtu, ...(mac && { mac }), ...(speed !== undefined && speed > 0 && { speedMbps: speed }) };
}
