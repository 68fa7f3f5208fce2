/** A large backup meets a power cut and a damaged pack. BACKUP_FILES sets the number of files, which must fill more than one part. */
import { hash } from "node:crypto";
import type { BackupRecord } from "@cluster-os/api";
import type { LabNode } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { MINUTE_MS, scenario, SLOW_NODES, tearDownLab } from "../../support/scenario.ts";
import { StorageCluster } from "../storage/cluster.ts";
import { DEVICE, LONG_MS, newestBackup, RESTIC, sh, withBackupDisk } from "./backup-disk.ts";

const cluster = scenario(
  {
    nodes: 3,
    features: "storage",
    up: ["--storage-sizes", "6Gi,6Gi,6Gi"],
    capabilities: ["own-kernel"],
    minutes: 60,
    diskGib: 20,
    ...SLOW_NODES,
  },
  StorageCluster,
);

const PER_DIRECTORY = 500;
const DIRECTORIES = Math.ceil(Number(process.env["BACKUP_FILES"] ?? 100_000) / PER_DIRECTORY);
const [FILES, RESTORED] = ["/shared/power-backup", "/shared/power-restored"];

async function readRecord(): Promise<BackupRecord> {
  const kubectl = "kubectl --kubeconfig=/etc/kubernetes/admin.conf --namespace=kube-system";
  return JSON.parse(
    await sh(cluster.first, `${kubectl} get configmap cluster-os-backup -o 'jsonpath={.data.record\\.json}'`),
  ) as BackupRecord;
}

const contentOf = (index: number): string => `file ${index}\n`;
/** The name that `split` gives the line with this number. */
const nameOf = (index: number): string =>
  `${Math.floor(index / PER_DIRECTORY)}/${String(index % PER_DIRECTORY).padStart(3, "0")}`;

/** Each node has directories of its own, so that none waits for another's caps. */
function inParallel(script: string): Promise<unknown> {
  return Promise.all(
    cluster.nodes.map((node, index) =>
      sh(node, `seq ${index} 3 ${DIRECTORIES - 1} | xargs -P 4 -I N bash -ec "$0"; sync -f /shared`, script),
    ),
  );
}

describe("backups on three servers", function () {
  this.timeout(LONG_MS);
  before(async () => {
    await cluster.boot();
    await cluster.becomeHealthy();
  });
  after(tearDownLab);

  describe(`of ${DIRECTORIES * PER_DIRECTORY} files`, function () {
    this.bail(true);
    let victim: LabNode;
    before("the nodes write the files", async () => {
      [, victim] = cluster.three();
      await sh(cluster.first, `mkdir -p ${FILES}`);
      const lines = `seq -f 'file %.0f' $((N * ${PER_DIRECTORY})) $(((N + 1) * ${PER_DIRECTORY} - 1))`;
      await inParallel(`mkdir -p ${FILES}/N; ${lines} | split -l 1 -d -a 3 - ${FILES}/N/`);
    });
    withBackupDisk(cluster);
    after("the nodes delete the files", async () => {
      if (!cluster.spec.reuse) return;
      await inParallel(`rm -rf ${FILES}/N ${RESTORED}/N`);
      await sh(cluster.first, `rm -rf ${FILES} ${RESTORED}`);
    });

    it("continue after a power cut, without reading a finished part again", async () => {
      await sh(victim, "systemctl start --no-block cluster-os-backup@now");
      await cluster.timed(
        "a finished part",
        async () => (await readRecord()).unfinished !== undefined,
        LONG_MS,
      );
      await victim.machine.kill();
      let before: BackupRecord["unfinished"];
      await cluster.eventually(
        "the API",
        async () => (before = (await readRecord()).unfinished),
        4 * MINUTE_MS,
      );
      const { at, parts } = before ?? expect.fail("the backup had finished; use more files");
      await victim.machine.start();
      await cluster.eventually(
        "the disk",
        async () => expect(await sh(cluster.first, "cluster-os backup list -o json")).to.equal("[]"),
        4 * MINUTE_MS,
      );
      expect(await sh(cluster.first, "cluster-os backup status || true")).to.match(
        /^Last backup: +none yet[^]*^Unfinished:/m,
      );

      const hasEnded = async (): Promise<boolean> => {
        const record = await readRecord().catch(() => undefined);
        return record?.lastSuccess !== undefined && record.running === undefined;
      };
      await cluster.timed("the backup has continued by itself", hasEnded, LONG_MS);
      const { lastSuccess } = await readRecord();
      const backup = await newestBackup(cluster);
      console.log(`        ${JSON.stringify(lastSuccess)}, in ${backup.parts.length} parts`);
      expect(backup.isComplete).to.equal(true);
      expect(lastSuccess).to.include({ at, filesRead: lastSuccess?.files });
      expect(lastSuccess?.files).to.be.above(DIRECTORIES * PER_DIRECTORY);
      expect(backup.parts.slice(0, parts.length).map(({ id }) => id.slice(0, 12))).to.deep.equal(parts);
      await cluster.becomeHealthy();
    });

    it("restore all files but those of a damaged pack, although the client is killed", async () => {
      const blob = hash("sha256", contentOf((DIRECTORIES * PER_DIRECTORY) / 2));
      const found = await sh(cluster.first, `${RESTIC} find --show-pack-id --blob ${blob}`);
      const pack = /belongs to pack (\w+)/.exec(found)?.[1] ?? expect.fail(found);
      const overwrite = `mount ${DEVICE} /mnt; pack=$(ls /mnt/restic/data/*/${pack})
        dd if=/dev/zero of=$pack bs=1 count=1000 seek=$(($(stat -c %s $pack) / 4)) conv=notrunc`;
      await sh(cluster.first, 'unshare --mount bash -ec "$0"', overwrite);

      const restore = `cluster-os backup restore ${FILES} --to ${RESTORED}`;
      await sh(
        victim,
        `log=$(mktemp); setsid ${restore} >$log 2>&1 & pid=$!
        until grep -q 'downloading part' $log; do kill -0 $pid || { cat $log >&2; exit 1; }; sleep 1; done; kill -KILL -- -$pid; rm $log`,
      );
      expect(await sh(cluster.first, "cluster-os backup status || true")).to.match(
        /^Restore: .*(downloading|running)/m,
      );
      const output = await sh(cluster.first, `${restore} 2>&1 || echo "exit code $?"`);
      expect(output)
        .to.include("Resume the restore")
        .and.match(/exit code 1$/);
      const damaged = new Set(
        [...output.matchAll(/power-backup\/([\d/]+)" is damaged/g)].map(([, name]) => name),
      );
      expect(damaged.size, output).to.be.within(1, 100);

      const sums = await sh(
        victim,
        `cd ${RESTORED}; ls | xargs -P 4 -I N sh -c 'echo N $(sha256sum N/* | sha256sum)'`,
      );
      const expected = Array.from({ length: DIRECTORIES }, (_, directory) => {
        const indexes = Array.from({ length: PER_DIRECTORY }, (_, file) => directory * PER_DIRECTORY + file);
        const lines = indexes
          .filter((index) => !damaged.has(nameOf(index)))
          .map((index) => `${hash("sha256", contentOf(index))}  ${nameOf(index)}\n`);
        return `${directory} ${hash("sha256", lines.join(""))} -`;
      });
      expect(sums.split("\n").sort()).to.deep.equal(expected.sort());
    });

    it("show the damage in status and doctor, until it is repaired", async () => {
      const read = (command: string): Promise<string> =>
        sh(cluster.first, `cluster-os ${command} 2>&1 || true`);
      const check = async (): Promise<void> => {
        for (const command of ["status", "doctor"])
          expect(await read(command))
            .to.include("repository is damaged")
            .and.include("backup repair");
      };
      await cluster.eventually("the damage", check, 4 * MINUTE_MS);
      // This node can tell at once that the lock from before its power cut is stale.
      await sh(victim, "cluster-os backup repair");
      await cluster.eventually(
        "no damage",
        async () => expect(await read("status")).to.not.include("damaged"),
        6 * MINUTE_MS,
      );
    });
  });
});
