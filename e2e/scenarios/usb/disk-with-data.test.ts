import { Pc, Site, Stick } from "@cluster-os/lab-pc";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { createDiskWithData } from "../../support/pc/disk-images.ts";
import { usePcs } from "../../support/pc/suite.ts";
import { scenario } from "../../support/scenario.ts";

const site = new Site("data");
const stick = new Stick(site);
const pc = new Pc(site, "a", 1, "bios");

scenario({ nodes: 0, capabilities: ["shipped-kernel"], needs: ["images"], minutes: 5, diskGib: 4 });

describe("a PC with data that boots from the stick", function () {
  usePcs(this, site, [pc]);

  it("leaves its disk unchanged", async () => {
    const original = await createDiskWithData(site);
    await pc.reset({ file: original, format: "raw" });
    await stick.prepare();
    await pc.powerOn({ stick: stick.image, first: "stick" });
    await pc.untilSerial("has data", 15);
    // An installer that did not wait for consent would start writing now.
    await delay(20_000);
    await pc.screenshot("disk-with-data");
    await pc.powerOff();
    expect(await pc.serial()).not.to.include("Installing on ");
    expect(
      await site.tool(["qemu-img", "compare", "-f", "raw", "-F", "qcow2", original, pc.disk]),
    ).to.include("identical");
  });
});
