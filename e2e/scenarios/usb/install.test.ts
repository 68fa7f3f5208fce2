import { mkdir, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { NodeStatus } from "@cluster-os/api";
import { Pc, readyCondition, runJob, Site, statusOf, Stick, untilReady } from "@cluster-os/lab-pc";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { ACCESS_POINT, addWifi, untilWifiLease } from "../../support/pc/access-point.ts";
import { usePcs } from "../../support/pc/suite.ts";
import { MINUTE_MS } from "../../support/scenario.ts";
import { notebook } from "./notebook.part.ts";

const site = new Site("usb");
const stick = new Stick(site);
const a = new Pc(site, "a", 1, "bios");
const b = new Pc(site, "b", 2, "secure-boot");
const c = new Pc(site, "c", 3, "bios");

// These are files, so that a later run can continue with kept PCs.
const FIRST_READY = join(site.folder, "a-first-ready");
const BEFORE_POWER_CUT = join(site.folder, "a-status.json");

// An emulated server needs two host cores, so the PCs run together only to form their cluster.
describe("PCs that boot from one USB stick", function () {
  usePcs(this, site, [a, b, c]);

  it("C leaves its disk with data unchanged", async () => {
    const original = await makeDiskWithData();
    await c.reset({ file: original, format: "raw" });
    await bootFromStick(c, "stick");
    await c.untilSerial("has data", 15);
    // An installer that did not wait for consent would start writing now.
    await delay(20_000);
    await c.screenshot("disk-with-data");
    await c.powerOff();
    expect(await c.serial()).not.to.include("Installing on ");
    expect(await site.tool(["qemu-img", "compare", "-f", "raw", "-F", "qcow2", original, c.disk])).to.include(
      "identical",
    );
  });

  it("A installs by BIOS, and the stick then has a join key", async () => {
    await install(a, "stick");
    expect((await stick.settings()).joinKey).to.be.a("string");
  });

  it("A restarts with the stick still in, and boots its installation", async () => {
    await a.untilSsh();
    expect(await a.serial()).to.include("Boot the installed Cluster-OS");
    expect((await a.serial()).match(/Installation complete/g)).to.have.length(1);
    await expectInstalledSystem(a);
    expect(await a.run("sh", "-c", "test -d /sys/firmware/efi || echo BIOS")).to.equal("BIOS");
  });

  it("A is Ready", async () => {
    await untilReady(a);
    await writeFile(FIRST_READY, (await readyCondition(a))?.lastTransitionTime ?? "");
  });

  it("A runs a SLURM job", async () => {
    expect(await runJob(a, "hostname")).to.equal((await statusOf(a)).name);
  });

  notebook(site, a);

  it("A has been Ready for ten minutes without interruption, since it first was", async () => {
    const firstReady = await readFile(FIRST_READY, "utf8");
    const hasLasted = async (): Promise<boolean> =>
      Number(await a.run("date", "+%s")) * 1000 >= Date.parse(firstReady) + 10 * MINUTE_MS;
    await a.until("ten minutes", hasLasted, 11, 30_000);
    expect(await readyCondition(a)).to.include({ status: "True", lastTransitionTime: firstReady });
  });

  it("B installs by UEFI from the same stick, with the same join key", async () => {
    const { joinKey } = await stick.settings();
    if (await a.isOn()) await writeFile(BEFORE_POWER_CUT, JSON.stringify(await statusOf(a)));
    await a.powerOff();
    // The firmware falls back to the stick while the disk is blank. Afterwards, B boots with its own loader.
    await install(b, "disk");
    expect((await stick.settings()).joinKey).to.equal(joinKey);
    // A must be back before B stops looking for a cluster.
    await a.powerOn();
  });

  it("B boots its installation with Secure Boot on", async () => {
    await b.untilSsh();
    await expectInstalledSystem(b);
    expect(await b.run("mokutil", "--sb-state")).to.include("SecureBoot enabled");
  });

  it("A boots without the stick after the power cut, as the same node", async () => {
    const { nodeId, clusterId } = JSON.parse(await readFile(BEFORE_POWER_CUT, "utf8")) as NodeStatus;
    await a.untilSsh();
    await a.until("its cluster", async () => (await statusOf(a)).clusterId !== undefined, 15);
    expect(await statusOf(a)).to.include({ nodeId, clusterId });
  });

  it("A and B have their own machine IDs, host keys and file system UUIDs", async () => {
    for (const command of [
      ["cat", "/etc/machine-id"],
      ["cut", "--delimiter= ", "--fields=2", "/etc/ssh/ssh_host_ed25519_key.pub"],
      ["findmnt", "--noheadings", "--output=UUID", "/"],
    ]) {
      const values = [await a.run(...command), await b.run(...command)];
      expect(new Set(["", ...values]), command.join(" ")).to.have.property("size", 3);
    }
  });

  it("A and B are members of one cluster", async () => {
    const areTogether = async (): Promise<boolean> => {
      const statuses = [await statusOf(a), await statusOf(b)];
      const clusters = new Set(statuses.map(({ clusterId }) => clusterId));
      const areAdmitted = statuses.every(({ index, members }) => index !== undefined && members.alive === 2);
      return areAdmitted && clusters.size === 1 && !clusters.has(undefined);
    };
    await b.until("one cluster", areTogether, 45, 15_000);
    const { address = "" } = await statusOf(a);
    await b.until(
      "a ping over the mesh",
      async () => (await b.run("ping", "-c1", "-W10", address)) !== "",
      10,
    );
  });

  it("B joins the default WiFi network and gets an address there, but prefers its cable", async () => {
    const { ssid, password = "" } =
      (await stick.settings()).wifi ?? expect.fail("the stick names no WiFi network");
    await a.powerOff();
    await addWifi(b, ssid, password);
    await untilWifiLease(b);
    await b.run("ping", "-c1", "-W20", ACCESS_POINT);
    await b.untilSerial(ssid, 5);
    const routes = await b.run("ip", "route", "show", "default");
    expect(routes.match(/ dev (en|wl)/g), "default routes, the preferred one first").to.deep.equal([
      " dev en",
      " dev wl",
    ]);
  });
});

async function bootFromStick(pc: Pc, first: "disk" | "stick"): Promise<void> {
  for (const other of [a, b, c]) await other.removeStick();
  await stick.prepare();
  await pc.powerOn({ stick: stick.image, first });
}

async function install(pc: Pc, first: "disk" | "stick"): Promise<void> {
  await pc.reset();
  await bootFromStick(pc, first);
  const hadKey = (await stick.settings()).joinKey !== undefined;
  await pc.untilSerial("Installing on ", 20);
  await pc.screenshot("installing");
  await pc.untilSerial("Installation complete", 60);
  await pc.screenshot("installed");
  expect((await pc.serial()).includes("Created a join key"), "created a join key").to.equal(!hadKey);
}

async function expectInstalledSystem(pc: Pc): Promise<void> {
  expect(await pc.run("findmnt", "--noheadings", "--output=SOURCE,FSTYPE", "/")).to.match(
    /^\/dev\/vda\d+ +ext4$/,
  );
  expect(await pc.run("stat", "--format=%a %U", "/etc/cluster-os/cluster-os.yaml")).to.equal("600 root");
  await pc.untilSerial("cluster-os: ", 10);
}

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
