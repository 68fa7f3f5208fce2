import { dirname, join } from "node:path";
import { parsePortRange } from "@cluster-os/firewall";
import type { OpenPorts } from "@cluster-os/kubernetes";
import { silentLogger } from "@cluster-os/std";
import { ClusterPorts } from "../firewall/cluster-ports.ts";
import type { Settings } from "../settings.ts";

/** The ports of this node's config file, and the cluster-wide ones that the firewall has stored. */
export async function readOpenPorts(
  own: readonly string[] | undefined,
  settings: Pick<Settings, "clusterConfigurationPath">,
  clusterId: string | undefined,
): Promise<readonly OpenPorts[]> {
  const shared = new ClusterPorts({
    path: join(dirname(settings.clusterConfigurationPath), "open-ports.json"),
    clusterId: () => clusterId,
    onChange: () => {},
    // The firewall reports a file that cannot be read.
    logger: silentLogger,
  });
  await shared.load();
  return [...(own ?? []), ...shared.current].flatMap((text) => parsePortRange(text) ?? []);
}
