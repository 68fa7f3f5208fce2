import { execa } from "execa";
import { Timeouts } from "@cluster-os/std";
import { parseTracking, type Tracking } from "../tracking.ts";

/** Queries the local chrony, and returns undefined if it does not respond. Needs no privileges. */
export async function readTracking(
  signal?: AbortSignal,
  timeouts = Timeouts.DEFAULT,
): Promise<Tracking | undefined> {
  // -n prints the source's address. A name would need a DNS lookup, which is slow without a name server.
  const { stdout, exitCode } = await execa("chronyc", ["-n", "-c", "tracking"], {
    reject: false,
    stdin: "ignore",
    timeout: timeouts.ms(5_000),
    ...(signal && { cancelSignal: signal }),
  });
  return exitCode === 0 ? parseTracking(stdout) : undefined;
}
