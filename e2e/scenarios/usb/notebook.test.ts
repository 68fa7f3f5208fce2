import { Pc, Site, Stick } from "@cluster-os/lab-pc";
import { expect } from "chai";
import { expectInstalledSystem, install, INSTALLED } from "../../support/pc/install.ts";
import { usePcs } from "../../support/pc/suite.ts";
import { scenario } from "../../support/scenario.ts";
import { notebook } from "./notebook.part.ts";

const site = new Site("usb");
const stick = new Stick(site);
const pc = new Pc(site, "a", 1, "bios", 8192);

scenario({ nodes: 0, capabilities: ["shipped-kernel"], needs: ["images"], minutes: 65, diskGib: 16 });

describe("a blank PC, from the stick to a notebook", function () {
  usePcs(this, site, [pc]);

  it("installs by BIOS, and the stick then has a join key", async () => {
    await install(pc, stick, "stick");
  });

  it("restarts with the stick still in, and boots its installation", async () => {
    // A kept PC that was switched off repeats its first boot.
    if (!(await pc.isOn())) {
      await pc.restoreSnapshot(INSTALLED);
      await pc.powerOn({ stick: stick.image, first: "stick" });
    }
    await pc.untilSsh();
    expect(await pc.serial()).to.include("Boot the installed Cluster-OS");
    expect((await pc.serial()).match(/Installation complete/g)).to.have.length(1);
    await expectInstalledSystem(pc);
    expect(await pc.run("sh", "-c", "test -d /sys/firmware/efi || echo BIOS")).to.equal("BIOS");
  });

  notebook(site, pc);
});
