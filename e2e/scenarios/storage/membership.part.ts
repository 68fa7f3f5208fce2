import { expect } from "chai";
import { clusterOs, must, patch } from "../../support/cluster-os.ts";
import type { LabNode } from "../../support/machines.ts";
import { signalProgram, thaw } from "../../support/programs.ts";
import { eventually, MINUTE_MS, timed, waitFor } from "../../support/scenario.ts";
import { queryCeph, metadataNode, storageReport, storageStatus } from "../../support/storage.ts";
import type { StorageCluster } from "./cluster.ts";
import { expectFile, writeFile } from "./files.ts";
import { WriteStream } from "./write-stream.ts";

/** How long `drain` is watched while it must not finish. */
const BLOCKED_MS = 30_000;

export function membership(cluster: StorageCluster): void {
  before(function () {
    if (!cluster.hasRoomFor(4)) this.skip();
  });
  beforeEach("a fourth node joins", () => cluster.growToFour());

  it("drain waits until Ceph can do without the node", async () => {
    const [drained, other] = cluster.three(await cluster.worker());
    const frozen = await signalProgram(other.machine, "cluster-os-ceph-osd", "STOP");
    try {
      // Until Ceph has noticed, it correctly reports that the other node may stop.
      await timed("an OSD is down", async () => {
        const { osds } = await queryCeph<{ osds: { up: number }[] }>(cluster.nodes, "osd", "dump");
        return osds.some(({ up }) => up === 0);
      });
      await timed("it must not stop", async () => {
        const { nodes = [] } = await storageStatus();
        return nodes.some(({ name, okToStop }) => name === drained.name && !okToStop);
      });
      let hasExited = false;
      let isAtStorage = false;
      const onLine = (line: string): void =>
        void (isAtStorage ||= line.includes("waiting for shared storage"));
      const drain = clusterOs(["drain", drained.name], { onLine }).finally(() => (hasExited = true));
      // SLURM and the pods leave the node first.
      await timed("drain checks storage", () => Promise.resolve(isAtStorage || hasExited), 5 * MINUTE_MS);
      await waitFor(() => Promise.resolve(hasExited), { what: "drain", timeoutMs: BLOCKED_MS }).catch(
        () => undefined,
      );
      if (hasExited) expect.fail(`drain exited while an OSD was down: ${JSON.stringify(await drain)}`);
      await thaw(other.machine, frozen);
      const { exitCode, stdout, stderr } = await drain;
      expect(exitCode, stderr).to.equal(0);
      expect(stdout).to.match(/waiting for shared storage[^]*can be powered off/);
    } finally {
      await thaw(other.machine, frozen);
      await must(["uncordon", drained.name]);
    }
  });

  it("a dead node's data and monitor are replaced unattended", async () => {
    const [dead, writer, reader] = cluster.three(await metadataNode(cluster.nodes));
    const survivors = cluster.nodes.filter((node) => node !== dead);
    const uuid = (await storageReport(dead.machine)).osd?.uuid ?? expect.fail("it has no OSD");
    const stream = new WriteStream(writer.machine);
    await stream.start();
    await patch("sharedfilesystem", "default", { spec: { replaceAfter: "30s" } });
    try {
      await dead.machine.kill();
      const isReplaced = async (): Promise<void> => {
        const { osds } = await queryCeph<{ osds: { uuid: string }[] }>(survivors, "osd", "dump");
        expect(osds.map((osd) => osd.uuid)).not.to.include(uuid);
        const { mons, quorum } = await queryCeph<{ mons: { name: string }[]; quorum: number[] }>(
          survivors,
          "mon",
          "dump",
        );
        expect(mons.map(({ name }) => name).join()).not.to.include(dead.name);
        expect(quorum).to.have.length(3);
      };
      await eventually("Ceph has replaced it", isReplaced, 10 * MINUTE_MS);
    } finally {
      await patch("sharedfilesystem", "default", { spec: { replaceAfter: null } });
    }
    await cluster.becomeHealthy();
    await stream.expectNoneLost(reader.machine);
  });

  // Last, because it retires the join key: no machine can be added afterwards.
  it("a revoked node loses its Ceph keys", async () => {
    const revoked = await cluster.worker();
    const others = cluster.nodes.filter((node) => node !== revoked);
    const id = (await storageReport(revoked.machine)).osd?.id ?? expect.fail("it has no OSD");
    const keysOf = async ({ name }: LabNode): Promise<readonly string[]> => {
      const { auth_dump: keys } = await queryCeph<{ auth_dump: { entity: string }[] }>(others, "auth", "ls");
      return keys.map(({ entity }) => entity).filter((one) => one.includes(name) || one === `osd.${id}`);
    };
    expect(await keysOf(revoked)).to.include.members([`client.node.${revoked.name}`, `osd.${id}`]);
    const path = await writeFile(revoked.machine);
    await eventually("a server accepts the revocation", () => must(["revoke", revoked.name]));
    await eventually("no keys", async () => expect(await keysOf(revoked)).to.deep.equal([]), 3 * MINUTE_MS);
    await revoked.machine.kill();
    await expectFile(
      others.map(({ machine }) => machine),
      path,
    );
  });
}
