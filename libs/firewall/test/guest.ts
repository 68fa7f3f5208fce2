/**
 * Runs inside a network namespace for nftables.test.ts. `listen PORTS` runs echo servers on all addresses. `probe TARGETS
 * AWAITED` sends to each `protocol/address/port`, and prints those that replied as JSON once all of AWAITED have.
 */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { connect, createServer } from "node:net";

const [role, ...args] = process.argv.slice(2);

if (role === "listen") await listen(args.map(Number));
else if (role === "probe") await probe(list(args[0]), list(args[1]));

function list(text: string = ""): readonly string[] {
  return text.split(",").filter((target) => target !== "");
}

async function listen(ports: readonly number[]): Promise<void> {
  for (const port of ports) {
    const tcp = createServer((socket) => socket.on("error", () => {}).pipe(socket)).listen(port, "::");
    await once(tcp, "listening");
    const udp = createSocket({ type: "udp6", ipv6Only: false });
    udp.on("message", (bytes, { port: from, address }) => udp.send(bytes, from, address));
    udp.bind(port, "::");
    await once(udp, "listening");
  }
  process.stdout.write("ready\n");
}

/** A drop produces no reply, so `targets` are probed first. Once the later `awaited` have replied, they would have too. */
async function probe(targets: readonly string[], awaited: readonly string[]): Promise<void> {
  const replied = new Set<string>();
  for (let attempt = 0; attempt < 60; attempt += 1) {
    for (const target of [...targets, ...awaited])
      if (!replied.has(target)) send(target, () => replied.add(target));
    await new Promise((resolve) => setTimeout(resolve, 500));
    if (awaited.every((target) => replied.has(target))) break;
  }
  process.stdout.write(JSON.stringify([...replied].sort()));
  process.exit(0);
}

function send(target: string, onReply: () => void): void {
  const [protocol = "", address = "", port] = target.split("/");
  if (protocol === "tcp") {
    const socket = connect({ host: address, port: Number(port) });
    socket
      .on("error", () => {})
      .on("data", onReply)
      .write("hello");
    return;
  }
  const socket = createSocket(address.includes(":") ? "udp6" : "udp4");
  socket.on("error", () => {}).on("message", onReply);
  socket.send("hello", Number(port), address);
}
