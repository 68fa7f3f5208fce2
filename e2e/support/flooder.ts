/**
 * Floods a gossip port with invalid datagrams. Runs on a lab machine, with the package's own Node.
 *
 *     node flooder.ts fe80::1%eth0 8686 20000 30     address, port, datagrams per second, seconds
 *
 * A quarter are random bytes, a quarter start with the header of a member's message, and half are captured beacons with one byte
 * changed. Any host on the link could create them. Prints how many were sent.
 */
import { randomBytes, randomInt } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";

/** The multicast group to which members send a beacon every five seconds (libs/membership/src/drivers/datagrams.ts). */
const GROUP = "ff02::c05";
const LISTEN_MS = 7_000;
/** The header of a member's message: its kind, its version, and "any recipient" (libs/membership/src/sealing.ts). */
const HEADER = Buffer.from([0x02, 0x04, 0x00]);
const TICK_MS = 5;

const [address = "", port = "", rate = "", seconds = ""] = process.argv.slice(2);
const beacons = await listen(address.slice(address.indexOf("%")), Number(port));
console.log(JSON.stringify({ beacons: beacons.length, sent: await flood() }));

async function listen(zone: string, at: number): Promise<readonly Buffer[]> {
  const received: Buffer[] = [];
  const socket = createSocket({ type: "udp6", reuseAddr: true });
  socket.on("message", (bytes) => received.push(bytes));
  socket.bind(at, `${GROUP}${zone}`);
  await once(socket, "listening");
  socket.addMembership(GROUP, `::${zone}`);
  await delay(LISTEN_MS);
  socket.close();
  return received;
}

async function flood(): Promise<number> {
  const socket = createSocket("udp6");
  socket.connect(Number(port), address);
  await once(socket, "connect");
  let sent = 0;
  const started = performance.now();
  for (;;) {
    const elapsedMs = performance.now() - started;
    if (elapsedMs >= Number(seconds) * 1_000) break;
    for (const due = (elapsedMs / 1_000) * Number(rate); sent < due; sent += 1)
      socket.send(createDatagram(sent));
    await delay(TICK_MS);
  }
  socket.close();
  return sent;
}

function createDatagram(number: number): Buffer {
  const beacon = beacons[number % Math.max(1, beacons.length)];
  if (number % 2 === 0 && beacon) {
    const changed = Buffer.from(beacon);
    const at = randomInt(changed.length);
    changed[at] = (changed[at] ?? 0) ^ (1 + randomInt(255));
    return changed;
  }
  const noise = randomBytes(200);
  if (number % 4 === 1) HEADER.copy(noise);
  return noise;
}
