import { CONFIG_FILE_PATH } from "@cluster-os/config";
import { expect } from "chai";
import { execa } from "execa";
import { must } from "../../support/cluster-os.ts";
import { eventually, lab, on, statusOf, succeedsOn } from "../../support/emulated.ts";
import { buildImagePackage, installSetup, linksOf, writeTo, type Link } from "../../support/network-setup.ts";
import { MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";

const MACHINES = [1, 2];
/** A bridge of this host, without an uplink. */
const BRIDGE = "cos-vlan-test";
const ROUTE = { to: "10.20.0.0/16", gateway: "192.168.20.254" };
/** With the lab's scale of 10, a trial would take 20 minutes. Without Kubernetes, the machines are fast enough for this one. */
const TIMEOUT_SCALE = 3;
const KUBERNETES_UNITS = ["containerd", "kubelet", "cluster-os-images", "cluster-os-pod-images"];
/** The payload of a ping that fills the mesh's MTU of 1420 bytes. */
const FULL_PACKET = "1392";

const addressOf = (machine: number): string => `192.168.20.${10 + machine}`;
const removeBridge = () => execa("ip", ["link", "delete", "dev", BRIDGE], { reject: false });
const everywhere = async (check: (machine: number) => Promise<boolean>): Promise<boolean> =>
  (await Promise.all(MACHINES.map(check))).every(Boolean);

const cluster = scenario({
  nodes: 2,
  capabilities: ["shipped-kernel"],
  up: ["--max-servers", "1", "--bridge", BRIDGE],
  minutes: 30,
  diskGib: 3,
});

/** Uses virtual machines, because lab containers share the host's kernel, which may lack VLANs. */
describe("two virtual machines on a tagged VLAN", function () {
  this.timeout(40 * MINUTE_MS);
  // Each test builds on the ones before it.
  this.bail(true);

  /** The LAN NIC of each machine. */
  let nics: readonly Link[] = [];
  let labConfig = "";

  async function saveConfig(machine: number, vlan: number): Promise<void> {
    const staticAddresses = MACHINES.map((one) => ({
      mac: nics[one - 1]?.address,
      address: `${addressOf(one)}/24`,
    }));
    const fields = { timeoutScale: TIMEOUT_SCALE, vlan, staticAddresses, staticRoutes: [ROUTE] };
    const lines = Object.entries(fields).map(([name, value]) => `${name}: ${JSON.stringify(value)}`);
    await writeTo(await lab.machine(machine), CONFIG_FILE_PATH, [labConfig, ...lines, ""].join("\n"));
  }

  async function vlansOf(machine: number): Promise<readonly Link[]> {
    return (await linksOf(await lab.machine(machine))).filter(
      ({ linkinfo }) => linkinfo?.info_kind === "vlan",
    );
  }

  /** Whether the machine has its address on this VLAN, and no other VLAN. */
  async function isOn(machine: number, vlan: number): Promise<boolean> {
    const [link, ...others] = await vlansOf(machine);
    const hasAddress = link?.addr_info.some(({ local }) => local === addressOf(machine)) ?? false;
    return hasAddress && others.length === 0 && link?.linkinfo?.info_data?.id === vlan;
  }

  async function reachesPeer(machine: number): Promise<boolean> {
    const { members, mesh } = await statusOf(machine);
    const [peer] = mesh?.peers ?? [];
    if (members.alive !== 2 || peer === undefined) return false;
    return succeedsOn(machine, "ping", "-c", "1", "-w", "10", "-M", "do", "-s", FULL_PACKET, peer.address);
  }

  const setupLog = (machine: number): Promise<string> =>
    on(machine, "journalctl", "--boot", "--output=cat", "--identifier=cluster-os-setup");
  const isOnTrial = (machine: number): Promise<boolean> =>
    succeedsOn(machine, "systemctl", "is-active", "--quiet", "cluster-os-setup-trial.service");
  const undoneMessage = async (machine: number): Promise<string | undefined> =>
    (await statusOf(machine)).problems.find(({ kind }) => kind === "network-change-undone")?.message;

  before("the machines boot apart, and get the network setup of an installed node", async () => {
    await cluster.down();
    const archive = await buildImagePackage();
    await removeBridge();
    await execa("ip", ["link", "add", "name", BRIDGE, "up", "type", "bridge"]);
    await cluster.up("--no-wait");
    // They must not find each other before they are on the VLAN.
    await lab.partition(MACHINES.map((one) => [one]));
    await eventually(
      "SSH",
      () => everywhere((one) => succeedsOn(one, "test", "-s", CONFIG_FILE_PATH)),
      15 * MINUTE_MS,
    );
    labConfig = (await on(1, "cat", CONFIG_FILE_PATH)).replace(/^patience:.*$/m, "");
    nics = await Promise.all(
      MACHINES.map(async (one) => {
        await on(one, "systemctl", "mask", "--now", ...KUBERNETES_UNITS.map((unit) => `${unit}.service`));
        return installSetup(await lab.machine(one), archive);
      }),
    );
  });

  after(tearDownLab);
  after("the bridge is removed", async () => {
    if (process.env["CLUSTER_OS_KEEP_LAB"] === undefined) await removeBridge();
  });

  it("apply their first settings without a trial, and have no address on the untagged network", async () => {
    await Promise.all(
      MACHINES.map(async (one) => {
        await saveConfig(one, 20);
        await on(one, "systemctl", "start", "cluster-os-setup.service", "cluster-os-setup.path");
        await on(one, "systemctl", "restart", "cluster-os-bootstrap.service");
      }),
    );
    await eventually("VLAN 20", () => everywhere((one) => isOn(one, 20)), 3 * MINUTE_MS);
    for (const one of MACHINES) {
      const parent = (await linksOf(await lab.machine(one))).find(
        ({ ifname }) => ifname === nics[one - 1]?.ifname,
      );
      expect(parent?.addr_info).to.deep.equal([]);
      expect((await vlansOf(one))[0]?.address).to.equal(parent?.address);
      expect(await isOnTrial(one)).to.equal(false);
    }
  });

  it("form one cluster over the VLAN, and send full-size packets through the mesh", async () => {
    const isAlone = async (one: number): Promise<boolean> => (await statusOf(one)).clusterId === undefined;
    await eventually("bootstrap without a cluster", () => everywhere(isAlone), 5 * MINUTE_MS);
    await lab.heal();
    await eventually("the mesh", () => everywhere(reachesPeer), 10 * MINUTE_MS);
    expect((await statusOf(1)).clusterId)
      .to.be.a("string")
      .and.equal((await statusOf(2)).clusterId);
    for (const one of MACHINES) {
      const { discovery, underlayAddresses, mesh } = await statusOf(one);
      expect(discovery.interfaces)
        .to.include((await vlansOf(one))[0]?.ifname)
        .and.not.include(nics[one - 1]?.ifname);
      expect(underlayAddresses).to.include(addressOf(one));
      expect(mesh?.peers[0]?.endpoint).to.match(/%vlan20-|^192\.168\.20\./);
    }
  });

  it("have the static route", async () => {
    for (const one of MACHINES)
      expect(await on(one, "ip", "route", "get", "10.20.1.1")).to.include(`via ${ROUTE.gateway} dev vlan20-`);
  });

  it("are seen on the host's bridge", async () => {
    const { stdout } = await execa("bridge", ["fdb", "show", "br", BRIDGE]);
    for (const { address } of nics) expect(stdout).to.include(address);
  });

  it("move to another VLAN one after the other, and keep it", async () => {
    for (const one of MACHINES) {
      await saveConfig(one, 30);
      await eventually(`m${one} on VLAN 30`, () => isOn(one, 30), 3 * MINUTE_MS);
    }
    const isKept = async (one: number): Promise<boolean> =>
      (await setupLog(one)).includes("settings are kept");
    await eventually("the end of both trials", () => everywhere(isKept), 8 * MINUTE_MS);
    await eventually("the mesh", () => everywhere(reachesPeer), 5 * MINUTE_MS);
  });

  it("undo a wrong VLAN ID, although the power is cut during the trial", async () => {
    await saveConfig(2, 31);
    await eventually("the trial", async () => (await isOn(2, 31)) && isOnTrial(2), 3 * MINUTE_MS);
    // The files that this scenario installed must survive.
    await on(2, "sync");
    await must(["kill", "m2"]);
    await must(["start", "m2"]);
    await eventually("the trial again", async () => (await isOn(2, 31)) && isOnTrial(2), 15 * MINUTE_MS);
    await eventually("VLAN 30 again", () => isOn(2, 30), 12 * MINUTE_MS);
    await eventually("the mesh", () => everywhere(reachesPeer), 5 * MINUTE_MS);
    expect(await undoneMessage(2)).to.include("the change of vlan was undone");
    expect(await setupLog(2)).to.include("the change of vlan was undone");
  });

  it("do not apply it again, and report it until the file is corrected", async () => {
    await on(2, "cluster-os-setup");
    expect([await isOn(2, 30), await isOnTrial(2)]).to.deep.equal([true, false]);
    await saveConfig(2, 30);
    await eventually("no report", async () => (await undoneMessage(2)) === undefined, 3 * MINUTE_MS);
  });

  it("leave the host's bridge without ports when the lab goes down", async function () {
    if (cluster.spec.reuse) this.skip();
    await cluster.down();
    expect((await execa("ip", ["-oneline", "link", "show", "master", BRIDGE])).stdout).to.equal("");
  });
});
