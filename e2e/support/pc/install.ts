import type { Pc, Stick } from "@cluster-os/lab-pc";
import { expect } from "chai";

/** The snapshot of a disk between its installation and its first boot. */
export const INSTALLED = "installed";

/**
 * Installs a blank PC from the stick. Returns when the installer has closed the disk and the stick and is about to restart the PC.
 * No other PC may have the stick plugged in.
 */
export async function install(pc: Pc, stick: Stick, first: "disk" | "stick"): Promise<void> {
  await pc.reset();
  await stick.prepare();
  const hadKey = (await stick.settings()).joinKey !== undefined;
  await pc.powerOn({ stick: stick.image, first });
  await pc.untilSerial("Installing on ", 20);
  await pc.screenshot("installing");
  await pc.untilSerial("Installation complete", 60);
  await pc.untilSerial("Restarting in ", 5);
  await pc.saveSnapshot(INSTALLED);
  await pc.screenshot("installed");
  expect((await pc.serial()).includes("Created a join key"), "created a join key").to.equal(!hadKey);
  expect((await stick.settings()).joinKey).to.be.a("string");
}

export async function expectInstalledSystem(pc: Pc): Promise<void> {
  expect(await pc.run("findmnt", "--noheadings", "--output=SOURCE,FSTYPE", "/")).to.match(
    /^\/dev\/vda\d+ +ext4$/,
  );
  expect(await pc.run("stat", "--format=%a %U", "/etc/cluster-os/cluster-os.yaml")).to.equal("600 root");
  await pc.untilSerial("cluster-os: ", 20);
}
