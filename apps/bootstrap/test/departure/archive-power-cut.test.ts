import { expect } from "chai";
import { execa } from "execa";

/**
 * Runs `code` with a new ext4 on /srv and a tmpfs on /run, and prints `files` as a power cut right afterwards would leave them.
 * A copy of the disk has only what was flushed, once ext4's guesses at missing flushes are off.
 */
async function readAfterPowerCut(prepare: string, code: string, files: string): Promise<string> {
  const script = `
    mount -t tmpfs tmpfs /run
    mkfs.ext4 -q /run/disk 16M >/dev/null
    mount -o loop,noauto_da_alloc /run/disk /srv
    ${prepare}
    "$0" --conditions=@cluster-os/source --input-type=module --eval "$1"
    cp /run/disk /run/cut
    umount /srv
    mount -o loop /run/cut /srv
    cat ${files}`;
  const args = ["--mount", "--propagation=private", "sh", "-ec", script, process.execPath, code];
  return (await execa("unshare", args, { cwd: import.meta.dirname })).stdout;
}

describe("an archive, after a power cut", function () {
  this.timeout(60_000);

  before(function () {
    if (process.getuid?.() !== 0) this.skip();
  });

  it("has the key to the snapshots of a merged cluster", async () => {
    const code = `
      import { writeFileAtomic } from "@cluster-os/std/drivers";
      import { archiveCluster } from "../../src/departure/dissolution.ts";
      import { settingsUnder } from "../../src/settings.ts";
      const settings = settingsUnder({ etc: "/srv", run: "/srv", lib: "/srv", state: "/srv" });
      await archiveCluster(settings, "c0ffee");
      await writeFileAtomic(settings.protocolStatePath, "cleared", { mode: 0o600 });`;
    const prepare = "mkdir /srv/state; echo key >/srv/state/protocol.cbor";
    expect(await readAfterPowerCut(prepare, code, "/srv/set-aside/*/protocol.cbor")).to.equal("key");
  });

  it("has the data of an etcd that was on another disk", async () => {
    const code = `
      import { linuxHost } from "@cluster-os/kubernetes/drivers";
      await linuxHost.move("/run/member", "/srv/archive/member");`;
    const prepare = "mkdir /run/member; echo data >/run/member/db";
    expect(await readAfterPowerCut(prepare, code, "/srv/archive/member/db")).to.equal("data");
  });
});
