import { NETBOOT_LOCAL_IMAGE, NETBOOT_STORE_UNIT, STORAGE_MOUNT_POINT } from "@cluster-os/api";
import { CONFIG_FILE_PATH, parseConfigFile } from "@cluster-os/config";
import { LAN } from "@cluster-os/lab";
import { built, Pc, Site, statusOf, TIMEOUT_SCALE } from "@cluster-os/lab-pc";
import { expect } from "chai";
import { LAB, labMachine, namesOf } from "../../support/cluster-os.ts";
import * as health from "../../support/health.ts";
import { createDiskWithData } from "../../support/pc/disk-images.ts";
import { expectInstalledSystem } from "../../support/pc/install.ts";
import {
  limitToJobs,
  onServer,
  POLL_MS,
  SERVER_FOR_PCS,
  untilJoined,
  useLabWithPcs,
} from "../../support/pc/lab.ts";
import { eventually, MINUTE_MS, scenario } from "../../support/scenario.ts";
import { SMALL_INSTALLER } from "../../support/small-installer.ts";
import {
  download,
  expectOff,
  isFirewallOpen,
  journal,
  netboot,
  offer,
  request,
  serverAddress,
} from "./server.ts";

const site = new Site("netboot", { lab: LAB });
const bios = new Pc(site, "bios", 1, "bios");
const uefi = new Pc(site, "uefi", 2, "uefi");
const withData = new Pc(site, "data", 3, "uefi");

const PASSWORD = "never-on-the-lan";
/** Settings of the server that no PC may get. */
const PRIVATE_SETTINGS = [
  "install: { erase: always }",
  `wifi: { ssid: 'lab', password: '${PASSWORD}' }`,
  `users: [{ name: ada, password: '${PASSWORD}' }]`,
];
const SHARED_IMAGE = `${STORAGE_MOUNT_POINT}/system/netboot/live`;

const BOOT_SCRIPT = "Cluster-OS network boot";
const COMPLETE = "Installation complete";
const ASKS_FOR_APPROVAL = /cluster-os approve (n-\w+)\s/;

scenario({ ...SERVER_FOR_PCS, features: "storage", needs: ["images"], minutes: 60, diskGib: 30 });

describe("PCs that install from a node over the network", function () {
  before("find the stick", () => void built("cluster-os-usb.img", "usb"));
  const settings = PRIVATE_SETTINGS.flatMap((line) => ["--config-line", line]);
  useLabWithPcs(this, site, [bios, uefi, withData], settings);

  afterEach("show the log of network boot after a failure", async function () {
    if (this.currentTest?.isFailed()) console.log(await journal("--lines=40").catch(String));
  });

  it("is off by default", expectOff);

  // The real files would need 15 GiB of storage, because they move only if they take a fifth of its free space.
  it("moves a small installer to shared storage, and serves it from there", async () => {
    await netboot("stop");
    try {
      await onServer("sh", "-ec", SMALL_INSTALLER, "sh", NETBOOT_LOCAL_IMAGE);
      await onServer("systemctl", "start", NETBOOT_STORE_UNIT);
      await onServer("test", "!", "-e", NETBOOT_LOCAL_IMAGE);
      expect(await netboot("start")).to.include({ state: "on", source: "shared" });
      expect(await download("http", "/live/filesystem.squashfs")).to.equal("x".repeat(4096));
    } finally {
      await netboot("stop");
      await onServer("rm", "-rf", NETBOOT_LOCAL_IMAGE, SHARED_IMAGE);
    }
  });

  it("offers the stick's installer to the LAN after netboot start", async () => {
    const { state, addresses } = await offer(site);
    expect(state).to.equal("on");
    expect(addresses.map(({ address }) => address)).to.deep.equal([await serverAddress()]);
    expect(await isFirewallOpen(), "the firewall has a rule for network boot").to.equal(true);
    for (const loader of ["/undionly.kpxe", "/snponly.efi"])
      expect(await download("tftp", loader), loader).not.to.equal("");
    expect(await download("http", "/live/boot.ipxe")).to.include(`http://${await serverAddress()}:`);
  });

  it("serves the cluster's settings, but no join key, password or permission to erase", async () => {
    await offer(site);
    const { joinKey = "" } = parseConfigFile(await onServer("cat", CONFIG_FILE_PATH));
    const { clusterId } = await health.statusOf(await labMachine(1));
    const served = parseConfigFile(await download("http", "/cluster-os.yaml"));
    expect(served).to.include({ clusterId, patience: TIMEOUT_SCALE });
    expect(served).not.to.have.any.keys("joinKey", "install", "wifi", "users");
    for (const [protocol, path] of [
      ...["/", "/cluster-os.yaml", "/packages.json", "/live/boot.ipxe"].map((one) => ["http", one] as const),
      ["http", `/live/../../../..${CONFIG_FILE_PATH}`],
      ["tftp", `/${CONFIG_FILE_PATH}`],
    ] as const) {
      const { stdout } = await request(protocol, path);
      expect(
        [joinKey, PASSWORD].some((secret) => stdout.includes(secret)),
        `${path} has a secret`,
      ).to.equal(false);
    }
  });

  for (const [pc, firmware] of [
    [bios, "BIOS"],
    [uefi, "UEFI"],
  ] as const) {
    it(`installs a blank PC by ${firmware}`, async () => {
      // Both install at the same time, because an installation often uses only one core.
      for (const one of pc === bios ? [bios, uefi] : [uefi]) await startInstallation(one);
      await untilInstaller(pc);
      await pc.untilSerial("Installing on ", 10);
      await pc.untilSerial(COMPLETE, 30);
    });
  }

  for (const [pc, firmware] of [
    [uefi, "UEFI"],
    [bios, "BIOS"],
  ] as const) {
    it(`starts the ${firmware} PC's own system although the network is first, and shows its fingerprint`, async () => {
      const name = await untilPending(pc);
      const restart = (await pc.serial()).split(COMPLETE).at(-1);
      expect(restart).to.include(BOOT_SCRIPT).and.not.include("Loading the Cluster-OS installer");
      await eventually(`${name} is pending`, async () => {
        expect(await onServer("cluster-os", "pending")).to.match(new RegExp(`^${name} +pending`, "m"));
      });
      await pc.screenshot("pending");
      // Only the other PC joins.
      if (pc === uefi) await pc.powerOff();
    });
  }

  it("leaves it to the router to give out addresses", async () => {
    const log = await journal();
    for (const port of [1, 2]) {
      expect(log.includes(site.lan.port(port).mac), `the server has responded to PC ${port}`).to.equal(true);
      expect(await site.lan.leaseOf(port), `the router's lease for PC ${port}`).to.be.a("string");
    }
    expect(log.match(/.*DHCP(OFFER|ACK).*/g)).to.equal(null);
  });

  it("admits a PC only once it is approved", async () => {
    const name = await untilPending(bios);
    const key = await site.publicKey();
    await onServer(
      "sh",
      "-ec",
      'install -d -m 700 /root/.ssh; echo "$1" >>/root/.ssh/authorized_keys',
      "sh",
      key,
    );
    expect(await namesOf("nodes")).not.to.include(name);
    const rejectsKey = async (): Promise<boolean> =>
      (await bios.run("true").catch(String)).includes("Permission denied");
    await bios.until("SSH rejects the cluster's key", rejectsKey, 3, POLL_MS);
    expect(await onServer("cluster-os", "approve", name)).to.include(`${name} is approved`);
    await limitToJobs(bios, name);
  });

  // The approved PC joins meanwhile.
  it("leaves a PC with data on its disk unchanged", async () => {
    await offer(site);
    const original = await createDiskWithData(site);
    await withData.reset({ file: original, format: "raw" });
    await withData.powerOn({ first: "network" });
    try {
      await untilInstaller(withData);
      await withData.untilSerial("Type ERASE", 10);
      await withData.screenshot("prompt");
      const { pcs } = await netboot("status");
      expect(pcs.map(({ address }) => address)).to.include(await withData.address());
    } finally {
      await withData.powerOff();
    }
    expect(await withData.serial()).not.to.include("Installing on ");
    const compare = ["qemu-img", "compare", "-f", "raw", "-F", "qcow2", original, withData.disk];
    expect(await site.tool(compare)).to.include("identical");
  });

  it("stops with netboot stop, and closes its ports", async () => {
    await offer(site);
    expect((await netboot("stop")).state).to.equal("off");
    await eventually("the ports are closed", expectOff, 3 * MINUTE_MS);
    expect((await request("http", "/live/boot.ipxe")).exitCode).not.to.equal(0);
  });

  it("expires automatically, and closes its ports", async () => {
    expect((await offer(site, "45s")).state).to.equal("on");
    await eventually("the offer has expired", expectOff, 4 * MINUTE_MS);
  });

  it("has the approved PC as a Ready node, with the cluster's SSH key and settings", async () => {
    const name = await untilPending(bios);
    expect(await onServer("cluster-os", "members"), "the PC was admitted").to.include(name);
    await untilJoined(bios, name);
    await bios.until("SSH", async () => (await bios.run("true")) === "", 5, POLL_MS);
    await expectInstalledSystem(bios);
    const { clusterId } = await health.statusOf(await labMachine(1));
    expect(await statusOf(bios)).to.include({ name, clusterId, role: "worker", patience: TIMEOUT_SCALE });
    expect(await bios.run("sh", "-c", "cat /run/systemd/netif/leases/*")).to.include(
      `SERVER_ADDRESS=${LAN.router}\n`,
    );
  });
});

const started = new Set<Pc>();

/** Boots a blank PC from the network, unless it is installing, or a kept run has installed it. */
async function startInstallation(pc: Pc): Promise<void> {
  if (started.has(pc) || (await pc.serial()).includes(COMPLETE)) return;
  await offer(site);
  await pc.reset();
  await pc.powerOn({ first: "network" });
  started.add(pc);
}

async function untilInstaller(pc: Pc): Promise<void> {
  await pc.untilSerial(BOOT_SCRIPT, 4);
  await pc.untilSerial("Downloading the system image", 8);
  await pc.untilSerial("Downloading the system image: 100%", 15);
}

/** Waits until an installed PC requests approval, and returns the name that it shows. A kept PC that is off is switched on. */
async function untilPending(pc: Pc): Promise<string> {
  expect((await pc.serial()).includes(COMPLETE), `${pc.name} is installed`).to.equal(true);
  if (!(await pc.isOn())) {
    await offer(site);
    await pc.powerOn({ first: "network" });
  }
  await pc.until("its request for approval", async () => ASKS_FOR_APPROVAL.test(await pc.serial()), 15);
  return ASKS_FOR_APPROVAL.exec(await pc.serial())?.[1] ?? "";
}
