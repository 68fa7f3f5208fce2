/**
 * Runs one member: the production membership protocol on real sockets, without the rest of bootstrap. Prints `ready`, then
 * `alive N` or `failed N` for other members. Each line on standard input is an address to join.
 *
 *     node member.ts NUMBER SEED SIZE PORT
 */
import { createInterface } from "node:readline";
import { warmUp, type Member, type MembershipInput } from "@cluster-os/membership";
import { openNetwork } from "@cluster-os/membership/drivers";
import { SimulatedMember } from "@cluster-os/simulator";
import { seededRng, silentLogger } from "@cluster-os/std";
import { systemClock } from "@cluster-os/std/drivers";

const [number = 0, seed = 0, size = 0, port = 0] = process.argv.slice(2).map(Number);
const options = { seed, config: {} };
const numbers = new Map(
  Array.from({ length: size }, (_, at) => [
    new SimulatedMember({ ...options, number: at + 1 }).nodeId,
    at + 1,
  ]),
);
const self = new SimulatedMember({ ...options, number });
let timer: NodeJS.Timeout | undefined;

const network = await openNetwork({
  port,
  logger: silentLogger,
  callers: { refuses: () => false, isMemberAt: () => true },
  isWanted: (name) => name === "eth0",
  onDatagram: (from, bytes, byStream) => step({ kind: "datagram", from, bytes, byStream }),
});
// Warm up the protocol code, as bootstrap does during discovery.
for (const _message of warmUp(seededRng(seed)));
self.start(systemClock.now());
step({ kind: "wake" });
createInterface(process.stdin).on("line", (line) => step({ kind: "join", seeds: [line] }));
console.log("ready");

function step(input: MembershipInput): void {
  let lines = "";
  for (const effect of self.step(input, systemClock.now())) {
    if (effect.kind === "send") network.send(effect.to, effect.bytes, effect);
    if (effect.kind === "member-changed") lines += lineOf(effect.member);
  }
  if (lines !== "") process.stdout.write(lines);
  clearTimeout(timer);
  timer = setTimeout(() => step({ kind: "wake" }), Math.max(0, self.wakeAt - systemClock.now()));
}

/** Formats a membership event. A suspect member still counts as alive. */
function lineOf({ nodeId, status }: Member): string {
  const subject = numbers.get(nodeId);
  if (status === "suspect" || subject === undefined) return "";
  return `${status === "alive" ? "alive" : "failed"} ${subject}\n`;
}
