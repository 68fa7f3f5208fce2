import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs } from "../../support/cluster-os.ts";
import { kubectlOn, acceptsWrite } from "../../support/local-kubectl.ts";
import { timed } from "../../support/scenario.ts";
import { SERVER, SmallDisk } from "../../support/small-disk.ts";
import { waitUntilHealthy, etcdLeader, rolesOf, statusOf } from "../../support/health.ts";

/** Nearly the maximum size of an object. Small objects would fit into the free space inside etcd's files. */
const LARGE = "/run/large";
const WRITERS = [1, 2, 3, 4];

/** Fills the disk of etcd's leader while objects are being written. */
export function describeDisk(lab: Lab): void {
  it("a server's disk is full: the others continue, doctor reports it, and the server recovers once there is space", async () => {
    const server = await etcdLeader(lab);
    const other = (await rolesOf(lab)).servers.find(({ number }) => number !== server.number);
    if (!other) throw new Error("there is one server only");
    const disk = await SmallDisk.moveIn(server, SERVER);
    try {
      await waitUntilHealthy(lab);
      const { name } = await statusOf(server);
      await disk.fill();
      await other.run(["sh", "-c", `head --bytes=700000 /dev/urandom | base64 >${LARGE}`]);
      await timed("its etcd has exited", async () => {
        await Promise.all(WRITERS.map(() => writeLargeObject(other)));
        const { voters } = (await statusOf(other)).controlPlane;
        return voters.find((voter) => voter.name === name)?.healthy === false;
      });
      await timed("a write on another server", () => acceptsWrite(other));
      await timed("a write on the full server, through the other API servers", () => acceptsWrite(server));
      expect((await clusterOs(["doctor", server.name])).stdout).to.include("has 0 MiB left of");
      await disk.free();
      await waitUntilHealthy(lab);
    } finally {
      await disk.moveOut();
    }
    await waitUntilHealthy(lab);
    await kubectlOn(other, ["delete", "configmaps", "--selector=large", "--wait=false"]);
  });
}

let written = 0;

async function writeLargeObject(server: Machine): Promise<void> {
  written += 1;
  const name = `large-${written}`;
  // A write may fail during etcd's leader election. The caller retries.
  await kubectlOn(server, ["create", "configmap", name, `--from-file=${LARGE}`]);
  await kubectlOn(server, ["label", "configmap", name, "large="]);
}
