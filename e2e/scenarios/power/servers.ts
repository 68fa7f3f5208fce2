import { ClusterStatus } from "@cluster-os/api";
import { expect } from "chai";
import { reachHub } from "../../support/jupyter.ts";
import { MINUTE_MS } from "../../support/scenario.ts";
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
    const check = async (): Promise<void> => {
      const output = await this.first.machine.run(["cluster-os", "status", "--output=json"]);
      const { nodes, controlPlane } = ClusterStatus.parse(JSON.parse(output));
      expect(nodes.map(({ status }) => status)).to.deep.equal(this.machines.map(() => "healthy"));
      expect(controlPlane.voters.filter(({ healthy }) => !healthy)).to.deep.equal([]);
    };
    await this.eventually("a status without problems", check, 8 * MINUTE_MS);
  }
}
