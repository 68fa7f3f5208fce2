import { utimesSync } from "node:fs";
import { STORAGE_AGENT_PATH, STORAGE_DESIRED_PATH, STORAGE_REPORT_PATH } from "@cluster-os/api";
import { UNDONE_NETWORK_PATH } from "@cluster-os/config";
import { expect } from "chai";
import { Observer } from "../src/console/observe.ts";
import { renderScreen } from "../src/console/render.ts";
import { reportOf } from "../src/console/report.ts";
import { SERVING } from "./console-facts.ts";
import { NodeTree } from "./node-tree.ts";

describe("console: a booting node", function () {
  this.timeout(120_000);
  let tree: NodeTree;
  let observer: Observer;
  const report = async () =>
    reportOf({ ...(await observer.observe()), bootstrap: { state: "running", status: SERVING } });
  const lastLine = async () => (await report()).summary.at(-1)?.text;
  const problemsAt = async (seconds: number) => {
    tree.write("proc/uptime", `${seconds}.25 1.00\n`);
    return (await report()).problems.join();
  };
  const write = (path: string, value: object): void => tree.write(path, JSON.stringify(value));

  beforeEach(() => {
    tree = new NodeTree();
    observer = new Observer(tree.root);
  });
  afterEach(() => tree[Symbol.dispose]());

  it("misses a cable only after its NIC has had time to find a link", async () => {
    for (const [name, content] of Object.entries({ device: "", type: "1", flags: "0x1002" }))
      tree.write(`sys/class/net/test0/${name}`, content);
    expect(await problemsAt(30)).to.equal("");
    tree.write("sys/class/net/test0/flags", "0x1003");
    expect(await problemsAt(40)).to.equal("");
    expect(await problemsAt(55)).to.equal("");
    expect(await problemsAt(61)).to.include("No network cable");
  });

  it("shows a NIC's VLAN interface in its place", async () => {
    for (const name of ["device", "upper_vlan20-000001"]) tree.write(`sys/class/net/test0/${name}`, "");
    for (const name of ["test0", "vlan20-000001"])
      for (const entry of ["type", "carrier"]) tree.write(`sys/class/net/${name}/${entry}`, "1");
    expect(await problemsAt(500)).to.match(/^vlan20-000001 is connected, but no DHCP server/);
  });

  it("shows an undone network change while bootstrap is stopped", async () => {
    tree.write(UNDONE_NETWORK_PATH, "the change of vlan was undone\n");
    expect(reportOf(await observer.observe()).problems).to.include("the change of vlan was undone");
  });

  it("misses a NIC only after drivers have had time to load", async () => {
    expect(await problemsAt(10)).to.equal("");
    expect(await problemsAt(81)).to.include("No network card");
  });

  it("waits for its ClusterNode", async () => {
    expect(await lastLine()).to.equal("the cluster to report this node as ready.");
    write("run/cluster-os/ready.json", { status: "False", message: "the Node is not Ready" });
    expect(await lastLine()).to.equal("the cluster to report this node as ready (the Node is not Ready).");
    write("run/cluster-os/ready.json", { status: "True" });
    expect(await lastLine()).to.equal("Ready");
  });

  it("points to gpu install until an NVIDIA card has its driver", async () => {
    write("run/cluster-os/ready.json", { status: "True" });
    const plug = (address: string, device: string, pciClass = "0x030000"): void => {
      for (const [name, text] of Object.entries({ vendor: "0x10de", device, class: pciClass }))
        tree.write(`sys/bus/pci/devices/${address}/${name}`, `${text}\n`);
    };
    tree.write("proc/uptime", "1.00 1.00\n");
    plug("0000:01:00.1", "0x22ba", "0x040300");
    expect(await lastLine()).to.equal("Ready");
    plug("0000:01:00.0", "0x2b85");
    expect(await lastLine()).to.equal("NVIDIA card 0x2b85 is too new for Debian's driver 550");
    plug("0000:02:00.0", "0x2204");
    expect(renderScreen(await report()).join("\n")).to.include("run: sudo cluster-os gpu install\n");
    tree.write("sys/bus/pci/drivers/nvidia/0000:02:00.0", "");
    expect(await lastLine()).to.equal("Ready");
  });

  it("is not ready on the word of an old report", async () => {
    tree.write(STORAGE_AGENT_PATH, "");
    write("run/cluster-os/ready.json", { status: "True" });
    write(STORAGE_REPORT_PATH, { mount: { state: "Mounted" }, home: { state: "Shared" } });
    utimesSync(`${tree.root}${STORAGE_REPORT_PATH}`, 1, 1);
    expect(await lastLine()).to.equal("the shared /home (storage-agent is not reporting).");
    utimesSync(`${tree.root}/run/cluster-os/ready.json`, 1, 1);
    expect(await lastLine()).to.include("the Kubernetes API is not responding");
  });

  it("waits for the shared /home unless storage is disabled", async () => {
    write("run/cluster-os/ready.json", { status: "True" });
    tree.write(STORAGE_AGENT_PATH, "");
    expect(await lastLine()).to.equal("the shared /home.");
    write(STORAGE_REPORT_PATH, { mount: { state: "Unavailable", message: "no quorum" } });
    expect(await lastLine()).to.equal("the shared /home (no quorum).");
    write(STORAGE_REPORT_PATH, {
      mount: { state: "Mounted" },
      home: { state: "Copying", message: "copying" },
    });
    expect(await lastLine()).to.equal("the shared /home (copying).");
    write(STORAGE_REPORT_PATH, { mount: { state: "Mounted" }, home: { state: "Shared" } });
    expect(await lastLine()).to.equal("Ready");
    write(STORAGE_REPORT_PATH, { mount: { state: "Starting" } });
    write(STORAGE_DESIRED_PATH, { disabled: true });
    expect(await lastLine()).to.equal("Ready");
  });
});
