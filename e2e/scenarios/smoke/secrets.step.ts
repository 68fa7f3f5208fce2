import { expectNoSecretExposed } from "../../support/secrets/scan.ts";
import type { SmokeCluster } from "./cluster.ts";

export function secrets(cluster: SmokeCluster): void {
  it("no secret is in a log, an event, a process or a file that other users can read", async () => {
    await Promise.all(cluster.survivors.map((machine) => expectNoSecretExposed(machine)));
  });
}
