import { mkdir, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Pc, Site, Stick } from "@cluster-os/lab-pc";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { usePcs } from "../../support/pc/suite.ts";

const site = new Site("data");
const stick = new Stick(site);
const pc = new Pc(site, "a", 1, "bios");

describe("a PC with data that boots from the stick", function () {
  usePcs(this, site, [pc]);

  it("leaves its disk unchanged", async () => {
    const original = await makeDiskWithData();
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

/** A disk of another Linux system that was not shut down cleanly. Even a read-only mount would write to it. */
async function makeDiskWithData(): Promise<string> {
  const disk = join(site.folder, "data.raw");
  const files = join(site.folder, "data");
  await mkdir(files, { recursive: true });
  await writeFile(join(files, "thesis.txt"), "The only copy.\n");
  await rm(disk, { force: true });
  await writeFile(disk, "");
  await truncate(disk, 40 * 2 ** 30);
  await site.tool(["sfdisk", "--no-reread", "--no-tell-kernel", disk], "label: gpt\nstart=1MiB, size=1GiB\n");
  await site.tool(["mkfs.ext4", "-F", "-L", "research", "-E", `offset=${2 ** 20}`, "-d", files, disk, "1G"]);
  await site.tool(["debugfs", "-w", "-R", "feature needs_recovery", `${disk}?offset=${2 ** 20}`]);
  return disk;
}
