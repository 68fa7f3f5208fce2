import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { cleanLab } from "../src/drivers/clean.ts";
import { attachHostBridge, checkHostBridge } from "../src/drivers/host-bridge.ts";
import { changeFabric, ip, readFabric, removeNamespace } from "../src/drivers/ip.ts";
import { LabStore } from "../src/drivers/store.ts";
import { planFabric } from "../src/fabric.ts";
import { labNames } from "../src/names.ts";

const names = labNames(`bridge${process.pid}`);
/** Stands in for the host's own network namespace. */
const namespace = `cos-bridge-test-${process.pid}`;

describe("a lab on a bridge of the host", function () {
  this.timeout(60_000);
  const onHost = (command: string): Promise<string> => ip(["-n", namespace, ...command.split(" ")]);
  const problemOf = (name: string): Promise<string> =>
    checkHostBridge({ name, namespace }).then(String, String);
  const down = () => cleanLab({ names, store: new LabStore(join(tmpdir(), namespace)) });
  const isRoot = process.geteuid?.() === 0;

  before(async function () {
    if (!isRoot) return this.skip();
    await ip(["netns", "add", namespace]);
  });

  after(async () => {
    if (!isRoot) return;
    await down();
    await removeNamespace(namespace);
  });

  it("explains why a bridge cannot be used", async () => {
    expect(await problemOf("lan0")).to.include('this host has no bridge "lan0"; create one first');
    await onHost("link add name lan0 type bridge");
    expect(await problemOf("lo")).to.include('"lo" is not a bridge; use one of its bridges: lan0');
    expect(await problemOf("lan0")).to.include("is down; bring it up: ip link set dev lan0 up");
  });

  it("reaches the host through the bridge, changes nothing about it, and leaves it as it was", async () => {
    await onHost("link add name nic0 address ac:00:00:00:00:01 mtu 9000 type veth peer name wire0");
    await onHost("link set dev nic0 master lan0");
    await onHost("link set dev lan0 up");
    await onHost("address add 192.0.2.1/24 dev lan0");
    const links = async () =>
      (JSON.parse(await onHost("-j link show")) as readonly Record<string, unknown>[]).map(
        ({ ifname, mtu, address, master }) => ({ ifname, mtu, address, master }),
      );
    const before = await links();

    const desired = { machines: [1], groups: [], unplugged: [] };
    await changeFabric(names, planFabric(names, await readFabric(names), desired));
    await attachHostBridge(names, { name: "lan0", namespace });
    await ip(["-n", names.machine(1), "address", "add", "192.0.2.2/24", "dev", "eth0"]);
    await execa("ip", ["netns", "exec", names.machine(1), "ping", "-c", "1", "-w", "30", "192.0.2.1"]);
    expect(await links())
      .to.include.deep.members(before)
      .and.have.length(before.length + 1);
    expect(await ip(["-n", names.fabric, "-o", "address", "show"])).to.match(/^\d+: lo .*$/);
    expect(planFabric(names, await readFabric(names), desired)).to.deep.equal([]);

    await down();
    expect(await links()).to.deep.equal(before);
  });
});
