import { readFileIfExists } from "@cluster-os/std/drivers";
import { reachableNameservers } from "../../host-facts.ts";

/** Where /etc/resolv.conf names only a local stub, the stub's manager lists the real servers in a file of its own. */
const RESOLVER_FILES = [
  "/etc/resolv.conf",
  "/run/systemd/resolve/resolv.conf",
  "/run/NetworkManager/no-stub-resolv.conf",
  "/run/dnsmasq/resolv.conf",
];

/** The name servers from the first resolver file that has any a pod could use. */
export async function readNameservers(root = ""): Promise<readonly string[]> {
  for (const path of RESOLVER_FILES) {
    const found = reachableNameservers((await readFileIfExists(`${root}${path}`))?.toString("utf8") ?? "");
    if (found.length > 0) return found;
  }
  return [];
}
