import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { signalProgram, type Program } from "../../support/programs.ts";
import { timed } from "../../support/scenario.ts";
import { waitUntilHealthy, etcdLeader, rolesOf, statusOf } from "../../support/health.ts";
import { WriteStream } from "../../support/write-stream.ts";

const PER_SECOND = 200;

/** Kills control-plane processes while many objects are being written. */
export function describeStream(lab: Lab): void {
  describe(`${PER_SECOND} objects are written per second`, () => {
    it("no acknowledged write is lost when etcd's leader or an API server is killed, or a server loses power", async () => {
      const leader = await etcdLeader(lab);
      const { servers, workers } = await rolesOf(lab);
      const [other, last] = servers.filter(({ number }) => number !== leader.number) as [Machine, Machine];
      const from = workers[0] ?? last;
      const stream = await WriteStream.start({
        from,
        server: last,
        namespace: "stream",
        perSecond: PER_SECOND,
      });
      await timed("the first writes", () => stream.has(PER_SECOND));
      await killAndRecover(leader, "etcd");
      await killAndRecover(other, "kube-apiserver");
      await powerCycle((await etcdLeader(lab)).number === other.number ? other : leader, last);
      const written = await stream.stop();
      const { acknowledged, failed, seconds, longestGapMs } = written;
      console.log(
        `        (${acknowledged.length} acknowledged in ${seconds.toFixed(0)} s, longest gap ` +
          `${(longestGapMs / 1000).toFixed(1)} s; failed: ${JSON.stringify(failed)})`,
      );
      // A busy host writes fewer than requested, but a fifth is still enough.
      expect(acknowledged.length, "acknowledged").to.be.greaterThan((PER_SECOND * seconds) / 5);
      expect(await stream.missing(written)).to.deep.equal([]);
    });
  });

  async function powerCycle(machine: Machine, observer: Machine): Promise<void> {
    const { name } = await statusOf(machine);
    await machine.kill();
    await timed("etcd's leader is one of the others", async () => {
      const { leader } = (await statusOf(observer)).controlPlane;
      return leader !== undefined && leader !== name;
    });
    await machine.start();
    await waitUntilHealthy(lab);
  }

  /** Kills a process with SIGKILL, and waits until its supervisor has restarted it and the cluster is healthy. */
  async function killAndRecover(machine: Machine, program: Program): Promise<void> {
    const pids = await signalProgram(machine, program, "KILL");
    expect(pids, program).to.have.length(1);
    await timed(`${program} runs again`, async () => {
      const { exitCode, stdout } = await machine.exec(["pidof", program]);
      return exitCode === 0 && stdout.trim() !== pids[0];
    });
    await waitUntilHealthy(lab);
  }
}
