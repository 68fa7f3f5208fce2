import { Pc, Site, statusOf, Stick, TIMEOUT_SCALE } from "@cluster-os/lab-pc";
import { expect } from "chai";
import { ACCESS_POINT, addWifi, removeWifi, untilWifiLease } from "../../support/pc/access-point.ts";
import { expectInstalledSystem, install } from "../../support/pc/install.ts";
import { usePcs } from "../../support/pc/suite.ts";
import { scenario } from "../../support/scenario.ts";

const site = new Site("pcs");
// With `expect`, B stays idle until A is on, and both are initial members. A later node would need Kubernetes for its admission.
const stick = new Stick(site, { timeoutScale: TIMEOUT_SCALE, expect: 2 });
const a = new Pc(site, "a", 1, "bios");
const b = new Pc(site, "b", 2, "secure-boot");

scenario({ nodes: 0, capabilities: ["shipped-kernel"], needs: ["images"], minutes: 40, diskGib: 20 });

// Kubernetes saturates the host once the cluster exists, so everything that needs no cluster comes first.
describe("two PCs that install from one stick", function () {
  usePcs(this, site, [a, b]);

  it("A installs by BIOS, and the stick then has a join key", async () => {
    await install(a, stick, "stick");
    await a.powerOff();
  });

  it("B installs by UEFI from the same stick, with the same join key", async () => {
    const { joinKey } = await stick.settings();
    // The firmware falls back to the stick while the disk is blank. Afterwards, B boots with its own loader.
    await install(b, stick, "disk");
    expect((await stick.settings()).joinKey).to.equal(joinKey);
  });

  it("B boots its installation with Secure Boot on", async () => {
    await b.untilSsh();
    await expectInstalledSystem(b);
    expect(await b.run("mokutil", "--sb-state")).to.include("SecureBoot enabled");
  });

  it("B joins the default WiFi network and gets an address there, but prefers its cable", async () => {
    const { ssid, password = "" } =
      (await stick.settings()).wifi ?? expect.fail("the stick names no WiFi network");
    await addWifi(b, ssid, password);
    await untilWifiLease(b);
    await b.run("ping", "-c1", "-W20", ACCESS_POINT);
    await b.untilSerial(ssid, 10);
    const routes = await b.run("ip", "route", "show", "default");
    expect(routes.match(/ dev (en|wl)/g), "default routes, the preferred one first").to.deep.equal([
      " dev en",
      " dev wl",
    ]);
    await removeWifi(b);
  });

  it("A boots its installation without the stick", async () => {
    await a.powerOn();
    await a.untilSsh();
    await expectInstalledSystem(a);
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
    await b.until("one cluster", areTogether, 45, 20_000);
    const { address = "" } = await statusOf(a);
    await b.until(
      "a ping over the mesh",
      async () => (await b.run("ping", "-c1", "-W10", address)) !== "",
      30,
      20_000,
    );
  });

  it("A boots after a power cut as the same node", async () => {
    const { nodeId, clusterId } = await statusOf(a);
    await a.powerOff();
    await b.powerOff();
    await a.powerOn();
    await a.untilSsh();
    await a.until("its cluster", async () => (await statusOf(a)).clusterId !== undefined, 30, 20_000);
    expect(await statusOf(a)).to.include({ nodeId, clusterId });
  });
});
