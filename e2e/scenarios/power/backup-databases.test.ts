/** The databases in a backup come from a CephFS snapshot, whose buffered data the kernel's client writes later. */
import { STORAGE_MOUNT_POINT } from "@cluster-os/api";
import { expect } from "chai";
import { addHubUser, newPassword, reachHub } from "../../support/jupyter.ts";
import { MINUTE_MS, scenario, SLOW_NODES, tearDownLab } from "../../support/scenario.ts";
import { storageReport } from "../../support/storage.ts";
import { uniqueName } from "../../support/users.ts";
import { waitForAccounting } from "../data-safety/restore-evidence.ts";
import { newestBackup, RESTIC, sh, withBackupDisk } from "./backup-disk.ts";
import { ServerCluster } from "./servers.ts";

const cluster = scenario(
  { nodes: 3, features: "all", capabilities: ["own-kernel"], minutes: 15, diskGib: 20, ...SLOW_NODES },
  ServerCluster,
);

const COPY = "/var/tmp/power-databases";

/** Runs on a node, and checks each table of the accounting database in the directory $0. */
const CHECK_ACCOUNTING = `run=$(mktemp -d); chown -R slurm: "$0" $run; rm -f "$0/tc.log"
  as() { setpriv --reuid=slurm --regid=slurm --clear-groups "$@"; }
  as /usr/sbin/mariadbd --no-defaults --datadir="$0" --skip-networking --skip-grant-tables --socket=$run/socket --pid-file=$run/pid \\
    --innodb-log-file-size=16M --innodb-undo-tablespaces=0 --innodb-use-native-aio=0 --innodb-buffer-pool-size=32M >$run/log 2>&1 &
  trap 'kill $(cat $run/pid); wait; rm -r $run' EXIT
  until mariadb-admin --no-defaults --skip-ssl --socket=$run/socket ping &>/dev/null; do kill -0 $! || { cat $run/log >&2; exit 1; }; sleep 1; done
  mariadb-check --no-defaults --skip-ssl --socket=$run/socket --check --extended --databases slurm_acct_db load_test
  mariadb --no-defaults --skip-ssl --socket=$run/socket --skip-column-names -e 'SELECT "rows", COUNT(*), MAX(id), SUM(amount) FROM load_test.entries'`;
const CHECK_HUB = `import sqlite3, sys
database = sqlite3.connect(sys.argv[1])
print(*database.execute("PRAGMA integrity_check").fetchone(), *database.execute("SELECT name FROM users").fetchall())`;

describe("databases in a backup that was taken under load", function () {
  this.timeout(20 * MINUTE_MS);
  before(() => cluster.form());
  beforeEach(() => sh(cluster.first, `rm -rf ${COPY}`));
  withBackupDisk(cluster);
  after(tearDownLab);

  it("open, and pass their integrity checks", async () => {
    const { first } = cluster;
    expect((await storageReport(first.machine)).mount.client).to.equal("kernel");
    await waitForAccounting();
    const database = (await cluster.nodeWith("--exact", "mariadbd")) ?? expect.fail("MariaDB does not run");
    const client =
      "setpriv --reuid=slurm --regid=slurm --clear-groups mariadb --no-defaults --skip-ssl --socket=/run/cluster-os-slurm-database/socket";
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
    const { parts } = await newestBackup(cluster);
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
