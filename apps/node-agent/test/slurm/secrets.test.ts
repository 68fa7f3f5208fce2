import { chmod, chown, mkdtemp, rm } from "node:fs/promises";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { readAfterPowerCut } from "@cluster-os/tools/power-cut";
import { expect } from "chai";
import { readSecret, writeSecret } from "../../src/roles/slurm/drivers/files.ts";

describe("slurm: a key file that another process changed", () => {
  const { username, uid, gid } = userInfo();
  const key = Buffer.from("key");
  let directory: string;
  let path: string;

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "slurm-secret-"));
    path = join(directory, "removed", "key");
    await writeSecret(path, key, username);
  });

  afterEach(() => rm(directory, { recursive: true }));

  it("is written although its directory is missing", async () => {
    expect(await readSecret(path, username)).to.deep.equal(key);
  });

  it("counts as missing with another mode, until it is written again", async () => {
    await chmod(path, 0o644);
    expect(await readSecret(path, username)).to.equal(undefined);
    await writeSecret(path, key, username);
    expect(await readSecret(path, username)).to.deep.equal(key);
  });

  it("counts as missing with another owner", async function () {
    if (uid !== 0) return this.skip();
    await chown(path, 1, gid);
    expect(await readSecret(path, username)).to.equal(undefined);
  });
});

describe("slurm: a replaced key", () => {
  it("survives a power cut, with its owner and mode", async function () {
    if (userInfo().uid !== 0) return this.skip();
    this.timeout(60_000);
    const found = await readAfterPowerCut({
      prepare: "printf old >/srv/key; sync --file-system /srv",
      code: `
        import { writeSecret } from "../../src/roles/slurm/drivers/files.ts";
        await writeSecret("/srv/key", Buffer.from("new"), "daemon");`,
      cwd: import.meta.dirname,
      read: "cat /srv/key; stat --format=' %U %a' /srv/key",
    });
    expect(found).to.equal("new daemon 400");
  });
});
