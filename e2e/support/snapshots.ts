import type { Lab, Machine } from "@cluster-os/lab";
import { timed } from "./scenario.ts";

/** Where a machine keeps snapshots of etcd. */
export const SNAPSHOTS = "/var/lib/cluster-os/snapshots";

/** Has a snapshot taken in place of all earlier ones, and gives its name once `server` has a copy. */
export async function takeSnapshot(lab: Lab, server: Machine): Promise<string> {
  // Where there is none, one is due.
  const forget = (machine: Machine) => machine.run(["rm", "--recursive", "--force", SNAPSHOTS]);
  await Promise.all((await lab.machines()).map(forget));
  let name = "";
  await timed("a copy of a snapshot", async () => {
    name = /^([0-9TZ]+)\.snapshot$/m.exec((await server.exec(["ls", SNAPSHOTS])).stdout)?.[1] ?? "";
    return name !== "";
  });
  return name;
}
