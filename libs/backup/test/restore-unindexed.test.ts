import { expect } from "chai";
import { stageImages } from "../src/drivers/restore/download.ts";
import { restorePath } from "../src/drivers/restore/path.ts";
import type { Restic } from "../src/drivers/restore/session.ts";
import { explainRestic } from "../src/errors.ts";
import type { Backup } from "../src/restore/choose.ts";
import { BLOBS_DIRECTORY } from "../src/state/format.ts";
import { failureOf, RestoreSite } from "./restore-fixtures.ts";

describe("restoring after the index has dropped a lost pack, with the real restic", function () {
  this.timeout(300_000);
  const site = new RestoreSite();
  let backups: [Backup, Backup];

  before(async () => {
    await site.shell(`mkdir -p old/home/{ada/pkgs,zoe} state/${BLOBS_DIRECTORY}; echo image >state/${BLOBS_DIRECTORY}/intact
      cd old/home/ada; echo old >thesis; echo kept >pkgs/kept; echo kept >not_utf8`);
    const older = await site.backUp(true);
    await site.shell(String.raw`head -c 1M /dev/urandom >state/${BLOBS_DIRECTORY}/lost; cd old/home/ada
      for name in thesis ../zoe/other pkgs/{1..20} timeout.c '*' '$HOME ' $'new\nline' $'not\xffutf8'; do echo "new $name" >"$name"; done
      cp -al pkgs envs`);
    backups = [older, await site.backUp(true)];
    await site.shell('rm "$(ls -S repository/data/*/* | head -1)"');
    await site.restic(["repair", "index"]);
  });

  it("lists its files, also those of equal directories, and brings back the others", async () => {
    const commands: string[] = [];
    const restic: Restic = (args, ...rest) => {
      commands.push(args[0] ?? "");
      return site.session().restic(args, ...rest);
    };
    const report = await failureOf(restorePath(site.session({ restic }), { backups }, "/home/ada"));
    expect(report.match(/is damaged/g)).to.have.length(46);
    expect(report)
      .to.include(`thesis" is damaged; backup ${backups[0].id.slice(0, 8)}`)
      .and.not.include("zoe");
    expect(await site.shell("cd new/home/ada; find . -type f | sort | xargs grep kept -c")).to.equal(
      "./envs/kept:1\n./not_utf8:1\n./pkgs/kept:1",
    );
    expect(commands.filter((one) => one !== "restore")).to.deep.equal(["check", "find"]);
  });

  it("names an older backup if the only file is lost", async () => {
    expect(await failureOf(restorePath(site.session(), { backups }, "/home/ada/thesis"))).to.match(
      /thesis" is damaged; backup .* has it whole$/,
    );
  });

  it("reports damage, whatever the files that a check names are called", async () => {
    const lines: string[] = [];
    await failureOf(site.session().restic(["check"], () => {}, { onError: (line) => void lines.push(line) }));
    const line = lines.find((one) => one.includes("timeout.c")) ?? "";
    expect(explainRestic(1, line).reason).to.equal("Damaged");
  });

  it("brings back the other images", async () => {
    expect((await stageImages(site.session(), backups[1])).join()).to.match(
      /^"[^"]*\/lost" is damaged[^"]*$/,
    );
    expect(await site.shell("ls staging")).to.equal("intact");
  });
});
