import type { Lab, Machine } from "@cluster-os/lab";
import { timed } from "./scenario.ts";

/** Where a node stores etcd snapshots. */
export const SNAPSHOTS = "/var/lib/cluster-os/snapshots";

/** Replaces all etcd snapshots with a new one, and returns its name once `server` has it. */
export async function takeSnapshot(lab: Lab, server: Machine): Promise<string> {
  // A snapshot is due as soon as none exists.
  const removeSnapshots = (machine: Machine) => machine.run(["rm", "--recursive", "--force", SNAPSHOTS]);
  await Promise.all((await lab.machines()).map(removeSnapshots));
  let name = "";
  await timed("a snapshot on the server", async () => {
    name = /^([0-9TZ]+)\.snapshot$/m.exec((await server.exec(["ls", SNAPSHOTS])).stdout)?.[1] ?? "";
    return name !== "";
  });
  return name;
}
