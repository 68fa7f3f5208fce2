import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { signalProgram, type Program } from "../../support/programs.ts";
import { timed } from "../../support/scenario.ts";
import { becomeWell, etcdLeader, rolesOf, statusOf } from "../../support/well.ts";
import { WriteStream } from "../../support/write-stream.ts";

const PER_SECOND = 200;

/** Processes of the control plane that end while many objects are written. */
export function describeStream(lab: Lab): void {
  describe(`${PER_SECOND} objects are written a second`, () => {
    it("none that was acknowledged is lost with etcd's leader, an API server, or a server's power", async () => {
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
      await timed("the stream flows", () => stream.has(PER_SECOND));
      await killed(leader, "etcd");
      await killed(other, "kube-apiserver");
      await withoutPower((await etcdLeader(lab)).number === other.number ? other : leader, last);
      const written = await stream.stop();
      const { acknowledged, refused, seconds, longestGapMs } = written;
      console.log(
        `        (${acknowledged.length} acknowledged in ${seconds.toFixed(0)} s, none for ` +
          `${(longestGapMs / 1000).toFixed(1)} s at the longest; not so: ${JSON.stringify(refused)})`,
      );
      // A host with other work carries fewer than were asked for; these are many still.
      expect(acknowledged.length, "acknowledged").to.be.greaterThan((PER_SECOND * seconds) / 5);
      expect(await stream.missing(written)).to.deep.equal([]);
    });
  });

  async function withoutPower(machine: Machine, witness: Machine): Promise<void> {
    const { name } = await statusOf(machine);
    await machine.kill();
    await timed("etcd's leader is one of the others", async () => {
      const { leader } = (await statusOf(witness)).controlPlane;
      return leader !== undefined && leader !== name;
    });
    await machine.start();
    await becomeWell(lab);
  }

  /** Ends it as the kernel would; whoever looks after it has to start it again. */
  async function killed(machine: Machine, program: Program): Promise<void> {
    const pids = await signalProgram(machine, program, "KILL");
    expect(pids, program).to.have.length(1);
    await timed(`${program} runs again`, async () => {
      const { exitCode, stdout } = await machine.exec(["pidof", program]);
      return exitCode === 0 && stdout.trim() !== pids[0];
    });
    await becomeWell(lab);
  }
}
