import { join } from "node:path";
import { expect } from "chai";
import { namedBackup, predecessorBackup, type Choice } from "../src/restore/choose.ts";
import { requireSpace } from "../src/drivers/restore/download.ts";
import { restorePath, sharedPathOf } from "../src/drivers/restore/path.ts";
import { Workspace } from "../src/drivers/restore/workspace.ts";
import { failureOf, LIBEXEC, RestoreSite } from "./restore-fixtures.ts";

describe("the arguments of a restore", () => {
  it("accept only paths of users' shared files", () => {
    expect(["/home/ada/", "/shared/a/../b", "/srv/cluster-os/volumes/v"].map(sharedPathOf)).to.deep.equal([
      "home/ada",
      "shared/b",
      "volumes/v",
    ]);
    for (const path of ["", "/", "/homes", "/home/../etc", "/volumes/v", "/srv/cluster-os/system/x"])
      expect(() => sharedPathOf(path), path).to.throw("is not in /home");
  });

  it("default to the lost cluster's last backup, and never to a rollback", () => {
    const backups = ["a1", "a2", "b1"].map((id) => ({ id, time: "", isOwn: id === "b1" }));
    expect(predecessorBackup({ backups }).id).to.equal("a2");
    expect(() => predecessorBackup({ backups: backups.slice(2) })).to.throw("name the path");
    expect(() => predecessorBackup({ backups: [] })).to.throw("holds no backup");
    expect(namedBackup({ backups }, "a1")?.id).to.equal("a1");
    expect(() => namedBackup({ backups, from: "a" }, "a1")).to.throw("more than one");
  });
});

describe("restoring one path, with the real restic", function () {
  this.timeout(300_000);
  const site = new RestoreSite();
  const helper = join(LIBEXEC, "storage-restore");
  const listing = (path: string): Promise<string> =>
    site.shell(`cd '${path}'; find . -printf '%p %U:%G %m %n %l %T@\\n' | sort; getfacl -n . text; cat text`);
  const decline = async (_plan: unknown, overwrites: boolean): Promise<void> => {
    if (overwrites) throw new Error("not confirmed");
  };
  let choice: Choice;

  before(async () => {
    await site.shell(`
      mkdir -p {old,new}/home/ada 'old/home/ada/a:[1]*/sub' elsewhere; cd 'old/home/ada/a:[1]*'
      echo thesis >text; ln text hard; ln -s text soft; touch sub/file $'not\\xffutf8'
      chown -Rh 10000:10000 .; setfacl -m u:10001:r text; setfacl -dm u:10001:rx .`);
    choice = { backups: [await site.backUp(true)] };
  });

  it("returns a deleted directory with owners, links, times and ACLs, without a confirmation", async () => {
    await restorePath(site.session({ approve: decline }), choice, "/home/ada/a:[1]*", "/home/ada/work");
    expect(await listing("new/home/ada/work")).to.equal(await listing("old/home/ada/a:[1]*"));
    expect(await site.shell("ls new/system/restore; stat -c %a new/system/restore")).to.equal("lock\n700");
  });

  it("overwrites only after a confirmation, keeps other files, and follows no link", async () => {
    await site.shell(`top=$PWD; cd new/home/ada/work; echo edited >text; touch newer; rm -r sub hard
      ln -s $top/elsewhere sub; ln -s $top/elsewhere/file hard`);
    const paths = ["/home/ada/a:[1]*", "/home/ada/work"] as const;
    expect(await failureOf(restorePath(site.session({ approve: decline }), choice, ...paths))).to.include(
      "not confirmed",
    );
    expect(await site.shell("cat new/home/ada/work/text")).to.equal("edited");
    await restorePath(site.session(), choice, ...paths);
    expect(await site.shell("ls elsewhere; cd new/home/ada/work; cat text hard newer sub/file")).to.equal(
      "thesis\nthesis",
    );
    const throughLink = site.shell(`${helper} check new home/ada/work/sub.before-restore/x`);
    expect(await failureOf(throughLink)).to.include("is a symbolic link");
  });

  it("copies where it cannot rename, as across a quota, also after an interrupted copy", async () => {
    await site.shell(`mkdir other; mkdir -m 700 new/shared/.cluster-os-restore{,/.cluster-os-restore}
      unshare --mount sh -ec 'mount --bind other other; cp -a old/home/ada/a* other/x; ${helper} add other/x new shared/x'`);
    expect(await listing("new/shared/x")).to.equal(await listing("old/home/ada/a:[1]*"));
    expect(await site.shell("ls -A other; ls -A new/shared")).to.equal("x");
  });

  it("merges across a quota with one copy, which keeps hard links", async () => {
    await site.shell(`echo edited >new/shared/x/text; rm new/shared/x/hard; touch new/shared/x/newer
      unshare --mount sh -ec 'mount --bind other other; cp -a old/home/ada/a* other/x; ${helper} replace other/x new shared/x'`);
    expect(
      await site.shell(
        "ls -A other; cd new/shared/x; cat text; stat -c %h text hard; ls -d newer .c* || true",
      ),
    ).to.equal("thesis\n2\n2\nnewer");
  });

  it("replaces files singly if the quota has no room for a second copy", async () => {
    const script = `mkdir small other/y; mount -t tmpfs -o size=1M tmpfs small; mkdir small/y
      for name in a b c; do head -c 220K /dev/zero >small/y/$name; head -c 220K /dev/urandom >other/y/$name; done
      cat other/y/* | sha256sum; ${helper} replace other/y small y; cat small/y/* | sha256sum; ls -A small/y`;
    const [saved, restored, ...names] = (await site.shell(`unshare --mount sh -ec '${script}'`)).split("\n");
    expect([restored, ...names]).to.deep.equal([saved, "a", "b", "c"]);
  });

  it("explains a missing path, a lack of space and a second restore", async () => {
    for (const path of ["/home/ada/none", "/home/none/none"])
      expect(await failureOf(restorePath(site.session(), choice, path))).to.include(`does not hold ${path}`);
    expect(await failureOf(requireSpace(site.session(), { files: 1, bytes: 2 ** 52 }))).to.include(
      "add nodes or disks",
    );
    await using _running = await Workspace.open(site.session().root, "other");
    expect(await failureOf(restorePath(site.session(), choice, "/home/ada"))).to.include(
      "another restore is running",
    );
  });
});
