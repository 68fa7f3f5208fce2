/** Changes the network between the lab's machines. Their veth pairs end in a bridge in the lab's fabric namespace. */
import { execa } from "execa";
import { LAB } from "./cluster-os.ts";

const FABRIC = `cos-${LAB}-fabric`;
/** The bridge of all machines that no partition has separated. */
const BRIDGE = "br0";

/** Makes the bridge's own interface respond as an IPv6 router. */
export async function actAsRouter(bridge: string): Promise<void> {
  await inFabric("sysctl", "-qw", `net.ipv6.conf.${bridge}.forwarding=1`);
}

/** Isolates these machines from each other but not from the router, like Wi-Fi client isolation or a switch's protected ports. */
export async function isolatePorts(machines: readonly number[], isIsolated: boolean): Promise<void> {
  for (const machine of machines)
    await inFabric("bridge", "link", "set", "dev", `m${machine}`, "isolated", isIsolated ? "on" : "off");
}

/** Adds a network interface to a running machine, on the shared bridge. The interface is down. */
export async function addInterface(machine: number, name: string): Promise<void> {
  const port = `m${machine}-${name}`;
  const peer = ["peer", "name", name, "netns", `cos-${LAB}-m${machine}`];
  await inFabric("ip", "link", "add", port, "type", "veth", ...peer);
  await inFabric("ip", "link", "set", port, "master", BRIDGE, "up");
}

/** Limits what a machine receives to a rate such as "20mbit", until the result is disposed of. */
export async function limitBandwidth(machine: number, rate: string): Promise<AsyncDisposable> {
  const port = ["dev", `m${machine}`, "root"];
  await inFabric("tc", "qdisc", "replace", ...port, "tbf", "rate", rate, "burst", "128k", "latency", "50ms");
  return { [Symbol.asyncDispose]: () => inFabric("tc", "qdisc", "delete", ...port) };
}

async function inFabric(...args: readonly string[]): Promise<void> {
  await execa("ip", ["netns", "exec", FABRIC, ...args]);
}
