import { LAN } from "@cluster-os/lab";
import { built, kubectl, Pc, runJob, Site, statusOf, untilReady } from "@cluster-os/lab-pc";
import { expect } from "chai";
import { createSeed } from "../../support/pc/seed.ts";
import { usePcs } from "../../support/pc/suite.ts";
import { scenario } from "../../support/scenario.ts";

const site = new Site("image");
const pc = new Pc(site, "bios", 1, "bios");
const uefi = new Pc(site, "uefi", 2, "secure-boot");

scenario({ nodes: 0, capabilities: ["shipped-kernel"], needs: ["images"], minutes: 25, diskGib: 10 });

describe("the disk image of a node", function () {
  usePcs(this, site, [pc, uefi]);
  const image = () => ({ file: built("cluster-os-node.qcow2", "image"), format: "qcow2" }) as const;

  it("boots by UEFI with Secure Boot and without a seed, up to the status screen", async () => {
    await uefi.reset(image());
    await uefi.powerOn();
    await uefi.untilSerial("cluster-os: ", 20);
    await uefi.screenshot("console");
    await uefi.powerOff();
  });

  it("boots by BIOS, and accepts the SSH key of a NoCloud seed", async () => {
    await pc.reset(image());
    await pc.powerOn({ seed: await createSeed(site) });
    await pc.untilSsh();
  });

  it("has systemd as process 1, and no failed unit", async () => {
    expect(await pc.run("cat", "/proc/1/comm")).to.equal("systemd");
    const state = (): Promise<string> => pc.run("systemctl", "show", "--property=SystemState", "--value");
    await pc.until("the end of the boot", async () => ["running", "degraded"].includes(await state()), 15);
    expect(await pc.run("systemctl", "--failed", "--no-legend")).to.equal("");
  });

  it("grows its root file system to the size of the disk", async () => {
    const bytes = await pc.run("findmnt", "--noheadings", "--bytes", "--output=SIZE", "/");
    expect(Number(bytes)).to.be.greaterThan(37 * 2 ** 30);
  });

  it("has a kernel log device", async () => {
    expect(await pc.run("stat", "--format=%F", "/dev/kmsg")).to.equal("character special file");
  });

  it("resolves names and reaches the router", async () => {
    expect(await pc.run("curl", "--silent", "--fail", `http://${LAN.outsideName}/`)).to.include(
      LAN.outsideName,
    );
  });

  it("creates an identity and takes its name from it", async () => {
    await pc.until("a name", async () => (await pc.run("hostname")) === (await statusOf(pc)).name, 10);
    expect(await pc.run("stat", "--format=%a %U", "/var/lib/cluster-os/identity/ed25519.pem")).to.equal(
      "600 root",
    );
  });

  it("brings up the mesh with the kernel's WireGuard", async () => {
    await pc.until("the mesh", async () => (await statusOf(pc)).mesh !== undefined, 15);
    expect((await statusOf(pc)).mesh?.implementation).to.equal("kernel");
    expect(await pc.run("wg", "show", "interfaces")).to.equal("cos0");
  });

  it("runs Kubernetes and becomes Ready", async () => {
    await untilReady(pc);
    expect(await kubectl(pc, "get", "nodes", "--output=name")).to.equal(`node/${(await statusOf(pc)).name}`);
  });

  it("runs node-agent and the other essential services", async () => {
    const units = [
      ...["cluster-os-bootstrap", "cluster-os-node-agent", "containerd", "kubelet"],
      ...["chrony", "ssh", "systemd-networkd", "systemd-resolved"],
    ];
    for (const unit of units) {
      expect(await pc.run("systemctl", "show", "--property=ActiveState", "--value", unit), unit).to.equal(
        "active",
      );
    }
  });

  it("runs a SLURM job", async () => {
    expect(await runJob(pc, "hostname")).to.equal((await statusOf(pc)).name);
  });
});
