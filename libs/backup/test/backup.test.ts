import { existsSync } from "node:fs";
import { join } from "node:path";
import { findHyperkube } from "@cluster-os/tools/api-server";
import { expect } from "chai";
import { execa } from "execa";
import { explainRestic, NoRepositoryError } from "../src/errors.ts";
import { parseSettings } from "../src/drivers/setup.ts";

describe("backup", () => {
  for (const target of [
    "disk",
    "sftp:a.b@nas:backups",
    "sftp://a@10.0.0.2:2222//my backups",
    "s3:http://nas:9000/b/p",
  ])
    it(`accepts the target ${target}`, () => {
      expect(parseSettings(target, undefined)).to.deep.equal({ target, schedule: "02:00" });
    });

  for (const target of [
    "",
    "/mnt/usb",
    "sftp:nas:x",
    "sftp:-o@nas:x",
    "sftp:a@nas:~/x",
    "sftp://a:s3cret@nas/x",
    "s3:https://nas",
    "disk\n",
  ])
    it(`rejects the target ${JSON.stringify(target)}`, () => {
      expect(() => parseSettings(target, undefined)).to.throw(/^the target(?!.*s3cret).*must be disk/);
    });

  it("treats a missing bucket as a repository that setup can create", () => {
    expect(explainRestic(1, "Stat: The specified bucket does not exist")).to.be.instanceOf(NoRepositoryError);
  });

  it("does not blame the target for a full local disk", () => {
    expect(explainRestic(1, "write /var/cache/x: no space left on device").reason).to.equal("Failed");
    const temporary =
      "unable to save snapshot: write /var/cache/cluster-os-backup/restic-temp-pack-1: no space left on device";
    expect(explainRestic(1, temporary).message).to.include("system disk is full");
  });

  it("works with real restic, sshd and an API server", async function () {
    this.timeout(900_000);
    const { stdout: tree } = await execa(join(import.meta.dirname, "../../../tools/root-tree/build.sh"), [
      "--path",
    ]);
    const hyperkube = await findHyperkube();
    if (process.getuid?.() !== 0 || !existsSync(tree) || "missing" in hyperkube) return this.skip();
    const directory = join(import.meta.dirname, "sandbox");
    await execa(`${directory}/sandbox.sh`, [
      tree,
      process.execPath,
      hyperkube.path,
      `${directory}/basic.suite.ts`,
    ]);
  });
});
