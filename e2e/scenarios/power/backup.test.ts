/** A large backup meets a power cut and a damaged pack. BACKUP_FILES sets the number of files, which must fill more than one part. */
import { hash } from "node:crypto";
import { STORAGE_MOUNT_POINT, type BackupRecord } from "@cluster-os/api";
import type { LabNode } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { addHubUser, newPassword, reachHub } from "../../support/jupyter.ts";
import { MINUTE_MS, scenario, SLOW_NODES, tearDownLab } from "../../support/scenario.ts";
import { uniqueName } from "../../support/users.ts";
import { waitForAccounting } from "../data-safety/restore-evidence.ts";
import { ServerCluster } from "./servers.ts";

const cluster = scenario(
  { nodes: 3, features: "all", capabilities: ["own-kernel"], minutes: 120, diskGib: 20, ...SLOW_NODES },
  ServerCluster,
);

const PER_DIRECTORY = 500;
const DIRECTORIES = Math.ceil(Number(process.env["BACKUP_FILES"] ?? 100_000) / PER_DIRECTORY);
const LONG_MS = 90 * MINUTE_MS;
const IMAGE = "/var/tmp/power-backup.img";
const DEVICE = `$(losetup --noheadings --output NAME --associated ${IMAGE})`;
const [FILES, RESTORED] = ["/shared/power-backup", "/shared/power-restored"];
const COPY = "/var/tmp/power-databases";
const RESTIC = "cluster-os backup restic --";

/** Runs on a node, and checks each table of the accounting database in the directory $0. */
const CHECK_ACCOUNTING = `run=$(mktemp -d); chown -R slurm: "$0" $run; rm -f "$0/tc.log"
  as() { setpriv --reuid=slurm --regid=slurm --clear-groups "$@"; }
  as /usr/sbin/mariadbd --no-defaults --datadir="$0" --skip-networking --skip-grant-tables --socket=$run/socket --pid-file=$run/pid \\
    --innodb-log-file-size=16M --innodb-undo-tablespaces=0 --innodb-use-native-aio=0 --innodb-buffer-pool-size=32M >$run/log 2>&1 &
  trap 'kill $(cat $run/pid); wait; rm -r $run' EXIT
  until mariadb-admin --no-defaults --socket=$run/socket ping &>/dev/null; do kill -0 $! || { cat $run/log >&2; exit 1; }; sleep 1; done
  mariadb-check --no-defaults --socket=$run/socket --check --extended --databases slurm_acct_db load_test
  mariadb --no-defaults --socket=$run/socket --skip-column-names -e 'SELECT "rows", COUNT(*), MAX(id), SUM(amount) FROM load_test.entries'`;
const CHECK_HUB = `import sqlite3, sys
database = sqlite3.connect(sys.argv[1])
print(*database.execute("PRAGMA integrity_check").fetchone(), *database.execute("SELECT name FROM users").fetchall())`;

async function sh({ machine }: LabNode, script: string, ...args: readonly string[]): Promise<string> {
  return (
    await machine.run(["bash", "-ec", script, ...args], { signal: AbortSignal.timeout(LONG_MS) })
  ).trim();
}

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

/** The disk is in the first node, which stays on. */
function withBackupDisk(): void {
  before(() =>
    sh(
      cluster.first,
      `truncate --size 4G ${IMAGE}; cluster-os backup setup $(losetup --find --show ${IMAGE}) >/dev/null`,
    ),
  );
  after(async () => {
    await cluster.startAll();
    for (const node of cluster.nodes)
      await sh(node, "systemctl stop 'cluster-os-backup@*' cluster-os-backup-disk");
    await cluster.kubectl(
      "patch",
      "clusterconfiguration",
      "cluster",
      "--type=merge",
      '--patch={"spec":{"backup":null}}',
    );
    await cluster.kubectl("delete", "--namespace=kube-system", "secret,configmap", "cluster-os-backup");
    await sh(cluster.first, `losetup --detach ${DEVICE}; rm -rf ${IMAGE} ${COPY}`);
  });
}

describe("backups on three servers", function () {
  this.timeout(LONG_MS);
  before(() => cluster.form());
  after(tearDownLab);

  describe("of databases under load", () => {
    withBackupDisk();

    it("open, and pass their integrity checks", async () => {
      const { first } = cluster;
      expect(await sh(first, `findmnt --noheadings --output FSTYPE ${STORAGE_MOUNT_POINT}`)).to.equal("ceph");
      await waitForAccounting();
      const database = (await cluster.nodeWith("--exact", "mariadbd")) ?? expect.fail("MariaDB does not run");
      const client =
        "setpriv --reuid=slurm --regid=slurm --clear-groups mariadb --no-defaults --socket=/run/cluster-os-slurm-database/socket";
      const sql = (text: string): Promise<string> =>
        sh(database, `${client} --skip-column-names -e "$0"`, text);
      await sql(
        "CREATE OR REPLACE DATABASE load_test; CREATE TABLE load_test.entries (id INT AUTO_INCREMENT PRIMARY KEY, amount INT, pad TEXT, KEY (amount))",
      );
      // Each transaction adds up to zero.
      const transaction =
        "BEGIN; INSERT INTO load_test.entries VALUES (NULL, 7, REPEAT('a', 4000)); INSERT INTO load_test.entries VALUES (NULL, -7, ''); COMMIT;";
      const hub = await reachHub(cluster.lab, first.machine);
      const [name, password] = [uniqueName("load"), newPassword()];
      await addHubUser(hub, name, password);
      const form = {
        hub: hub.url,
        user: name,
        path: "/hub/login?existing=1",
        fields: { username: name, password },
      };
      const writers = [
        () => sql(transaction.repeat(100)),
        () => cluster.submit(first, "true"),
        async () => expect(await hub.client.call("submitForm", form)).to.have.property("session"),
      ];
      for (const write of writers) await write();
      const committed = Number(await sql("SELECT COUNT(*) FROM load_test.entries"));
      const ended = new AbortController();
      const load = writers.map(async (write) => {
        while (!ended.signal.aborted) await write();
      });
      await Promise.all([...load, sh(first, "cluster-os backup now").finally(() => ended.abort())]);
      await sql("DROP DATABASE load_test");

      const system = `${STORAGE_MOUNT_POINT}/system`;
      const { parts } = await newestBackup();
      for (const { id } of parts)
        await sh(
          first,
          `${RESTIC} restore ${id} --include=${system}/jupyterhub --include=${system}/slurm-accounting --target=${COPY}`,
        );
      await sh(first, `chmod a+x ${COPY} ${COPY}/srv ${COPY}${STORAGE_MOUNT_POINT} ${COPY}${system}`);
      const lines = (await sh(first, CHECK_ACCOUNTING, `${COPY}${system}/slurm-accounting/data`)).split("\n");
      const [, rows, lastId, sum] = lines.pop()?.split("\t") ?? [];
      expect(lines.filter((line) => !line.endsWith(" OK"))).to.deep.equal([]);
      expect(lines.join()).to.include("_job_table");
      expect(Number(rows)).to.be.at.least(committed);
      expect([lastId, sum], "no gap and no half transaction").to.deep.equal([rows, "0"]);
      expect(
        await sh(first, 'python3 -c "$0" "$1"', CHECK_HUB, `${COPY}${system}/jupyterhub/jupyterhub.sqlite`),
      )
        .to.match(/^ok /)
        .and.include(name);
    });
  });

  describe(`of ${DIRECTORIES * PER_DIRECTORY} files`, function () {
    this.bail(true);
    let victim: LabNode;
    before("the nodes write the files", async () => {
      [, victim] = cluster.three();
      await sh(cluster.first, `mkdir -p ${FILES}`);
      const lines = `seq -f 'file %.0f' $((N * ${PER_DIRECTORY})) $(((N + 1) * ${PER_DIRECTORY} - 1))`;
      await inParallel(`mkdir -p ${FILES}/N; ${lines} | split -l 1 -d -a 3 - ${FILES}/N/`);
    });
    withBackupDisk();
    after("the nodes delete the files", async () => {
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
      const backup = await newestBackup();
      console.log(`        ${JSON.stringify(lastSuccess)}, in ${backup.parts.length} parts`);
      expect(backup.isComplete).to.equal(true);
      expect(lastSuccess).to.include({ at, filesRead: lastSuccess?.files });
      expect(lastSuccess?.files).to.be.above(DIRECTORIES * PER_DIRECTORY);
      expect(backup.parts.slice(0, parts.length).map(({ id }) => id.slice(0, 12))).to.deep.equal(parts);
      await cluster.recover();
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

async function newestBackup(): Promise<{
  readonly isComplete: boolean;
  readonly parts: readonly { readonly id: string }[];
}> {
  const backups = JSON.parse(await sh(cluster.first, "cluster-os backup list -o json")) as [];
  return backups.at(-1) ?? expect.fail("there is no backup");
}
