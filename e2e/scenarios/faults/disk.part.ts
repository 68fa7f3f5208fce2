import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs } from "../../support/cluster-os.ts";
import { kubectlOn, writes } from "../../support/own-api.ts";
import { timed } from "../../support/scenario.ts";
import { SERVER, SmallDisk } from "../../support/small-disk.ts";
import { becomeWell, etcdLeader, rolesOf, statusOf } from "../../support/well.ts";

/** As much as one object may hold, nearly: etcd has room within its files for many small ones. */
const LARGE = "/run/large";
const AT_A_TIME = [1, 2, 3, 4];

/** A server whose disk is full while people write, etcd's leader at that. */
export function describeDisk(lab: Lab): void {
  it("a server's disk is full: the others go on, doctor names it, and with room it is well again", async () => {
    const server = await etcdLeader(lab);
    const other = (await rolesOf(lab)).servers.find(({ number }) => number !== server.number);
    if (!other) throw new Error("there is one server only");
    const disk = await SmallDisk.moveIn(server, SERVER);
    try {
      await becomeWell(lab);
      const { name } = await statusOf(server);
      await disk.fill();
      await other.run(["sh", "-c", `head --bytes=700000 /dev/urandom | base64 >${LARGE}`]);
      await timed("its etcd has ended", async () => {
        await Promise.all(AT_A_TIME.map(() => writeMuch(other)));
        const { voters } = (await statusOf(other)).controlPlane;
        return voters.find((voter) => voter.name === name)?.healthy === false;
      });
      await timed("a write on another server", () => writes(other));
      await timed("a write on itself, by the others", () => writes(server));
      expect((await clusterOs(["doctor", server.name])).stdout).to.include("has 0 MiB left of");
      await disk.free();
      await becomeWell(lab);
    } finally {
      await disk.moveOut();
    }
    await becomeWell(lab);
    await kubectlOn(other, ["delete", "configmaps", "--selector=large", "--wait=false"]);
  });
}

let written = 0;

async function writeMuch(server: Machine): Promise<void> {
  written += 1;
  const name = `large-${written}`;
  // Refused while etcd elects a leader; there are more.
  await kubectlOn(server, ["create", "configmap", name, `--from-file=${LARGE}`]);
  await kubectlOn(server, ["label", "configmap", name, "large="]);
}
