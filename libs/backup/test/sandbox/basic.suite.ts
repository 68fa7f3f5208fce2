import { existsSync } from "node:fs";
import { BACKUP_LOCK_MS } from "@cluster-os/api";
import { expect } from "chai";
import { takeLock } from "../../src/drivers/lock.ts";
import { failureOf, openSite, setUpSftp, SFTP_TARGET, sh, sourceAt, type Site } from "./site.ts";

describe("backups to SFTP", function () {
  this.timeout(600_000);
  let site: Site;
  before(async () => void (site = await openSite()));

  it("can be read by plain restic with the recovery password", async () => {
    const { recoveryPassword } = await setUpSftp(site);
    const record = await site.backUp();
    expect(record).to.have.nested.property("lastCheck.part", 1);
    expect(record.running).to.equal(undefined);
    await sh(
      `RESTIC_PASSWORD=${recoveryPassword} restic --no-cache --no-lock -r '/nas/my backups' restore latest --target /out`,
    );
    expect(await sh("find /out -type f | sort | xargs cat")).to.equal("thesis\n{}");
    expect(existsSync("/var/lib/cluster-os-backup/state/state.json")).to.equal(false);
  });

  it("reads only the state again, also from another snapshot on another server", async () => {
    await sh("rm -r /var/cache/cluster-os-backup");
    expect((await site.backUp("now", { node: "n-b" })).lastSuccess).to.include({
      files: 2,
      filesRead: 1,
      node: "n-b",
    });
  });

  it("keeps nothing that was read from a deleted snapshot", async () => {
    const before = await sh("ls /nas/my*/snapshots");
    const takeSnapshot = async () => ({ ...sourceAt("/srv/cluster-os"), exists: async () => false });
    expect(await failureOf(site.backUp("now", { takeSnapshot }))).to.include("discarded");
    expect(await sh("ls /nas/my*/snapshots")).to.equal(before);
  });

  it("gives the lock to one server, and to another when it has expired", async () => {
    const take = (node: string, atMs: number) =>
      takeLock({ api: site.api, node, clock: { wallTime: () => atMs } }, SFTP_TARGET, () => true);
    const locks = (await Promise.all(["n-a", "n-b", "n-c"].map((node) => take(node, 0)))).filter(Boolean);
    expect(locks).to.have.length(1);
    await using first = locks[0];
    await using _second = await take("n-d", BACKUP_LOCK_MS + 1);
    await first?.save({ warnings: ["late"] });
    expect(first?.lost.aborted).to.equal(true);
    expect(await site.record()).to.deep.nested.include({ "running.node": "n-d", warnings: [] });
  });
});
