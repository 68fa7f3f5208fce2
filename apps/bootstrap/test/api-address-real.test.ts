import { once } from "node:events";
import { join } from "node:path";
import { isUnderlayInterface } from "@cluster-os/mesh/drivers";
import { waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { execa } from "execa";

const PROGRAM = join(import.meta.dirname, "../../../infra/systemd/libexec/api-address");
const CLIENT_ID = "00aabbccdd";
const LAN = "vlan20-abcdef";
const DNSMASQ =
  "dnsmasq -d -C /dev/null --port=0 --leasefile-ro --no-ping --dhcp-authoritative --dhcp-range=192.0.2.100,192.0.2.150";

describe("the API's floating address, with real DHCP and ARP in private namespaces", function () {
  this.timeout(240_000);
  const stopping = new AbortController();
  const background = { reject: false, cancelSignal: stopping.signal, env: { API_ADDRESS_PAUSE: "1" } };
  const children: Promise<unknown>[] = [];
  /** Each is the PID of a process that keeps a network namespace alive. */
  let [router, first, second] = [0, 0, 0];

  const enter = (pid: number, script: string) => [`--target=${pid}`, "--net", "sh", "-ec", script, PROGRAM];
  const run = async (pid: number, script: string) => (await execa("nsenter", enter(pid, script))).stdout;
  const start = (pid: number, command: string) =>
    void children.push(execa("nsenter", enter(pid, `exec ${command}`), background));
  const failure = async (args: string) =>
    (await execa("nsenter", enter(first, `"$0" ${args}`), { reject: false })).stderr;
  const until = (what: string, check: () => Promise<unknown>) =>
    waitFor(check, { what, timeoutMs: 90_000, everyMs: 500 });

  async function createNamespace(): Promise<number> {
    const child = execa("unshare", ["--net", "sh", "-c", "echo; read _"], background);
    children.push(child);
    await once(child.stdout, "data");
    return child.pid ?? expect.fail("unshare did not start");
  }

  before(async function () {
    if ((await execa("unshare", ["--net", "which", "busybox", "dnsmasq"], { reject: false })).failed) {
      console.log("      skipped: needs root, busybox and dnsmasq");
      return this.skip();
    }
    [router, first, second] = await Promise.all([createNamespace(), createNamespace(), createNamespace()]);
    await run(
      router,
      "ip link add lan up address 02:00:00:00:00:01 type bridge; ip address add 192.0.2.1/24 dev lan",
    );
    for (const [index, pid] of [first, second].entries()) {
      await run(router, `ip link add p${pid} up master lan type veth peer name ${LAN} netns ${pid}`);
      // As on a VLAN, the NIC itself has no address.
      await run(pid, "ip link add eth0 up type veth peer name cable; ip link set cable up");
      await run(
        pid,
        `ip link set lo up; ip link set ${LAN} up; ip address add 192.0.2.${index + 2}/24 dev ${LAN}`,
      );
      await until("a carrier", async () => (await run(pid, `ip link show ${LAN}`)).includes("state UP"));
    }
    start(router, DNSMASQ);
  });

  after(async () => {
    stopping.abort();
    await Promise.all(children);
  });

  it("accepts only an unused host address of the LAN", async () => {
    await run(first, '"$0" check 192.0.2.250');
    for (const address of ["192.0.2.1", "192.0.2.2"])
      expect(await failure(`check ${address}`)).to.contain("is in use");
    for (const address of ["198.51.100.1", "192.0.2.255"])
      expect(await failure(`check ${address}`)).to.contain("not a host address");
  });

  it("does not take an address that the DHCP server no longer grants", async () => {
    expect(await failure("hold 192.0.2.200 0011")).to.contain("the DHCP server replaced 192.0.2.200");
    expect(await run(first, "ip address")).not.to.contain("192.0.2.200");
  });

  it("one node has the leased address, and the other takes over when that one is cut off", async () => {
    const address = await run(first, `"$0" lease ${CLIENT_ID}`);
    const shown = (pid: number) => run(pid, `ip -oneline -4 address show to ${address}`);
    const hasOneHolder = async () => ((await shown(first)) === "") !== ((await shown(second)) === "");
    const responds = () => run(router, `busybox ping -c1 -W1 ${address}`).catch(() => false);
    start(first, `"$0" hold ${address} ${CLIENT_ID}`);
    await until("a ping response", responds);
    const [, label = LAN] = /(\S+)\\/.exec(await shown(first)) ?? [];
    expect(isUnderlayInterface(label), label).to.equal(false);
    expect(await run(first, `ip link show ${label}`), "a device that MPI skips").to.contain("state DOWN");

    start(second, `"$0" hold ${address} ${CLIENT_ID}`);
    await run(router, `ip link set p${first} nomaster`);
    await until("the takeover", responds);
    expect(await shown(second)).to.contain(address);

    await run(router, `ip link set p${first} master lan`);
    await until("one holder after the partition", hasOneHolder);
    await until("a ping response", responds);
  });
});
