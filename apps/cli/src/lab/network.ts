import { DEFAULT_LAN, LabError, lanOf, type LanSettings } from "@cluster-os/lab";
import { UsageError } from "@cluster-os/std";
import { parseWhole } from "../command-line/parse.ts";

export interface NetworkFlags {
  readonly network?: string | undefined;
  readonly bridge?: string | undefined;
  readonly "lan-subnet"?: string | undefined;
  readonly "lease-delay"?: string | undefined;
}

/** Parses the LAN flags of `up`. Returns undefined for a link-local network and for a bridge of the host. */
export function parseLan(flags: NetworkFlags): LanSettings | undefined {
  const { network = "lan", "lan-subnet": subnet, "lease-delay": delay } = flags;
  if (flags.bridge !== undefined) {
    if ([flags.network, subnet, delay].every((flag) => flag === undefined)) return undefined;
    throw new UsageError(
      "--bridge cannot be combined with --network, --lan-subnet or --lease-delay, because the machines use the bridge's network",
    );
  }
  if (network === "link-local") {
    if (subnet === undefined && delay === undefined) return undefined;
    throw new UsageError("--lan-subnet and --lease-delay need a router, and --network link-local has none");
  }
  return {
    subnet: parseSubnet(subnet ?? DEFAULT_LAN.subnet),
    leaseDelaySeconds: parseWhole(delay ?? String(DEFAULT_LAN.leaseDelaySeconds), "--lease-delay", 0, 60),
  };
}

function parseSubnet(text: string): string {
  try {
    return lanOf(text).subnet;
  } catch (error) {
    if (error instanceof LabError) throw new UsageError(`--lan-subnet: ${error.message}`);
    throw error;
  }
}
