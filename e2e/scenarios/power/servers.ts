import { reachHub } from "../../support/jupyter.ts";
import { MINUTE_MS } from "../../support/scenario.ts";
import { expectNoProblems } from "../../support/status.ts";
import { addUser } from "../../support/users.ts";
import { PowerCluster } from "./cluster.ts";

/** Three equal nodes, as in a small lab: each is a server, stores data and runs users' work. */
export class ServerCluster extends PowerCluster {
  override async form(): Promise<void> {
    await this.boot();
    await this.recover();
    await addUser(this.lab, this.user, this.machines);
  }

  /** Also waits until `status` reports no problem and the hub responds. */
  override async recover(): Promise<void> {
    await super.recover();
    await reachHub(this.lab, this.first.machine, 8 * MINUTE_MS);
    const check = (): Promise<void> => expectNoProblems(this.first.machine);
    await this.eventually("a status without problems", check, 8 * MINUTE_MS);
  }
}
