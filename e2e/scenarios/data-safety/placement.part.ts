/** Needs three machines of different sizes, as from `--storage-sizes 12Gi,4Gi,3Gi`, without added disks. */
import { mayStopDrained, RETIRING_LABEL, STORAGE_STATE_DIRECTORY, storageBytes } from "@cluster-os/api";
import type { Lab } from "@cluster-os/lab";
import { expect } from "chai";
import { must, patch } from "../../support/cluster-os.ts";
import { labNodes, type LabNode } from "../../support/machines.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import { isRedundant, queryCeph, storageReport, storageStatus } from "../../support/storage.ts";

type SizedNode = LabNode & { readonly id: number | undefined; readonly bytes: number };

interface PgDump {
  readonly pg_stats: readonly { readonly state: string; readonly up: readonly number[] }[];
}

async function smallestAndLargest(lab: Lab): Promise<readonly [SizedNode, SizedNode]> {
  const nodes = await Promise.all(
    (await labNodes(lab)).map(async (node) => {
      const { id, bytes } = (await storageReport(node.machine)).osd ?? expect.fail(`${node.name} has no OSD`);
      return { ...node, id, bytes };
    }),
  );
  const [smallest, , largest] = nodes.toSorted((left, right) => left.bytes - right.bytes);
  if (smallest && largest && largest.bytes >= 2 * smallest.bytes) return [smallest, largest];
  return expect.fail("start the lab with --storage-sizes 12Gi,4Gi,3Gi");
}

function runCeph({ machine, name }: LabNode, ...command: readonly string[]): Promise<string> {
  const login = [`--conf=${STORAGE_STATE_DIRECTORY}/ceph.conf`, `--name=client.admin.${name}`];
  return machine.run(["timeout", String(30 * machine.slowness), "ceph", ...login, ...command]);
}

async function expectThreeCopies(node: LabNode): Promise<void> {
  const tree = await queryCeph<{ nodes: { crush_weight?: number }[] }>([node], "osd", "tree");
  const weights = tree.nodes.flatMap(({ crush_weight }) => crush_weight ?? []);
  expect(Math.max(...weights) / Math.min(...weights), `weights ${weights.join(", ")}`).to.be.below(1.1);
  const { pg_stats: pgs } = await queryCeph<PgDump>([node], "pg", "dump", "pgs_brief");
  const incomplete = pgs.filter(({ state, up }) => up.length !== 3 || !state.startsWith("active+clean"));
  expect(pgs).to.have.length(40);
  expect(incomplete, JSON.stringify(incomplete)).to.have.length(0);
  expect(await isRedundant(), "redundant").to.equal(true);
}

export function placement(lab: Lab): void {
  it("unequal disks hold three copies of every placement group", async () => {
    const [smallest] = await smallestAndLargest(lab);
    await eventually("three copies", () => expectThreeCopies(smallest));
    expect((await runCeph(smallest, "config", "get", "mon", "mon_osd_down_out_interval")).trim()).to.equal(
      "315360000",
    );
  });

  it("status names the node that limits the capacity", async () => {
    const [smallest, largest] = await smallestAndLargest(lab);
    await eventually("the limit is shown", async () => {
      const { capacity = "", limitedBy } = await storageStatus();
      expect(limitedBy).to.include(smallest.name).and.not.include(largest.name);
      const bytes = parseFloat(capacity) * (storageBytes(`1${capacity.slice(-2)}`) ?? 0);
      expect(bytes / smallest.bytes, `capacity ${capacity}`).to.be.within(0.3, 0.75);
      expect(await must(["status"])).to.match(
        new RegExp(`${smallest.name}: limits the capacity.*storage add-disk`),
      );
    });
  });

  it("the weight that an earlier release gave a disk of 8 TB is corrected", async () => {
    const [, largest] = await smallestAndLargest(lab);
    await runCeph(largest, "osd", "crush", "reweight", `osd.${largest.id}`, "7.2");
    await eventually("three copies", () => expectThreeCopies(largest), 2 * MINUTE_MS);
  });

  it("no other storage node may stop while one is drained", async () => {
    const [drained, other] = await smallestAndLargest(lab);
    // As at the start of `drain`. Without a worker to replace it, the node stays a server.
    await patch("clusternode", drained.name, {
      metadata: { labels: { [RETIRING_LABEL]: "when-replaced" } },
      spec: { unschedulable: true },
    });
    try {
      await eventually("only the drained node may stop", async () => {
        const filesystem = { status: await storageStatus() };
        const { verdict, reason } = mayStopDrained(filesystem, drained.name, Date.now());
        expect(verdict, reason).to.equal("yes");
        expect(mayStopDrained(filesystem, other.name, Date.now()).reason).to.include(
          `uncordon ${drained.name}`,
        );
      });
    } finally {
      await must(["uncordon", drained.name]);
    }
  });
}
