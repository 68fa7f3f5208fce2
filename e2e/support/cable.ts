/** What people do to the network between machines, done to the lab's: in its fabric, where the machines' cables end in a bridge. */
import { execa } from "execa";
import { LAB } from "./cluster-os.ts";

const FABRIC = `cos-${LAB}-fabric`;
/** On which all machines are that no partition has set apart. */
const BRIDGE = "br0";

/** The bridge's own end answers as a router does. */
export async function actAsRouter(bridge: string): Promise<void> {
  await inFabric("sysctl", "-qw", `net.ipv6.conf.${bridge}.forwarding=1`);
}

/** These machines no longer reach each other, and still the router: an access point's client isolation, a switch's protected ports. */
export async function keepApart(machines: readonly number[], isApart: boolean): Promise<void> {
  for (const machine of machines)
    await inFabric("bridge", "link", "set", "dev", `m${machine}`, "isolated", isApart ? "on" : "off");
}

/** One more network card for a machine that runs, on the network of all; it is switched off. */
export async function addCard(machine: number, name: string): Promise<void> {
  const port = `m${machine}-${name}`;
  const peer = ["peer", "name", name, "netns", `cos-${LAB}-m${machine}`];
  await inFabric("ip", "link", "add", port, "type", "veth", ...peer);
  await inFabric("ip", "link", "set", port, "master", BRIDGE, "up");
}

async function inFabric(...words: readonly string[]): Promise<void> {
  await execa("ip", ["netns", "exec", FABRIC, ...words]);
}
