import { readAfterPowerCut } from "@cluster-os/tools/power-cut";
import { expect } from "chai";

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
    const read = "cat /srv/set-aside/*/protocol.cbor";
    expect(await readAfterPowerCut({ prepare, code, read, cwd: import.meta.dirname })).to.equal("key");
  });

  it("has the data of an etcd that was on another disk", async () => {
    const code = `
      import { linuxHost } from "@cluster-os/kubernetes/drivers";
      await linuxHost.move("/run/member", "/srv/archive/member");`;
    const prepare = "mkdir /run/member; echo data >/run/member/db";
    const read = "cat /srv/archive/member/db";
    expect(await readAfterPowerCut({ prepare, code, read, cwd: import.meta.dirname })).to.equal("data");
  });
});
