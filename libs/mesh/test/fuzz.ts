/**
 * Fuzzes the parser with corrupted responses of userspace WireGuard:
 *
 *     npx nx run @cluster-os/mesh:fuzz -- 1000000 [SEED]
 *
 * Every input must yield a device state or a {@link WireGuardError} that contains no key. The test suite runs a small sample.
 */
import { randomInteger, seededRng, toHex, type Rng } from "@cluster-os/std";
import { planDevice, WireGuardError, type DeviceState, type DesiredMesh } from "../src/index.ts";
import { parseState } from "../src/uapi.ts";

const SECRET = "5e".repeat(32);
const EMPTY_MESH: DesiredMesh = {
  privateKey: new Uint8Array(32),
  publicKey: new Uint8Array(32),
  listenPort: 51820,
  peers: [],
  unheard: [],
};

export interface FuzzCount {
  readonly read: number;
  readonly rejected: number;
}

/** Parses `count` corrupted responses. Throws, and quotes the input, if one is neither parsed nor rejected cleanly. */
export function fuzzResponses(count: number, seed: number): FuzzCount {
  const rng = seededRng(seed);
  const counts = { read: 0, rejected: 0 };
  for (let run = 0; run < count; run += 1) {
    const response = corrupt(randomResponse(rng), rng);
    try {
      const state = parseState("cos0", response, (key) => key);
      requireUsable(state);
      counts.read += 1;
    } catch (error) {
      const isExpected = error instanceof WireGuardError && !error.message.includes(SECRET);
      if (!isExpected)
        throw new Error(`run ${run} of seed ${seed}: ${JSON.stringify(response)}`, { cause: error });
      counts.rejected += 1;
    }
  }
  return counts;
}

/** Checks that a parsed state can be planned with: keys have 32 bytes, and counters are finite and not negative. */
function requireUsable(state: DeviceState): void {
  for (const { publicKey, rxBytes, txBytes, latestHandshakeMs = 0 } of state.peers) {
    const counts = [rxBytes, txBytes, latestHandshakeMs];
    if (publicKey.length !== 32 || counts.some((value) => !Number.isFinite(value) || value < 0))
      throw new TypeError("the parser returned an invalid peer");
  }
  planDevice(state, EMPTY_MESH, 0);
}

function randomResponse(rng: Rng): string {
  const peers = Array.from({ length: randomInteger(rng, 4) }, () => [
    `public_key=${toHex(rng.bytes(32))}`,
    `endpoint=[fe80::${randomInteger(rng, 9) + 1}%eth0]:51820`,
    `last_handshake_time_sec=${randomInteger(rng, 2_000_000_000)}`,
    `last_handshake_time_nsec=${randomInteger(rng, 1_000_000_000)}`,
    `tx_bytes=${randomInteger(rng, 1_000_000)}`,
    `rx_bytes=${randomInteger(rng, 1_000_000)}`,
    `persistent_keepalive_interval=${randomInteger(rng, 60)}`,
    `allowed_ip=10.86.0.${randomInteger(rng, 256)}/32`,
    "protocol_version=1",
  ]);
  return [`private_key=${SECRET}`, "listen_port=51820", ...peers.flat(), "errno=0", "", ""].join("\n");
}

const TOKENS = [
  "=",
  "\n",
  "-1",
  "1e9",
  "NaN",
  "99999999999999999999",
  "public_key=",
  "errno=",
  "\0",
  "é",
  " ",
  SECRET,
];

function corrupt(text: string, rng: Rng): string {
  let corrupted = text;
  for (let times = randomInteger(rng, 4); times >= 0; times -= 1) {
    const at = randomInteger(rng, corrupted.length + 1);
    const end = Math.min(corrupted.length, at + randomInteger(rng, 40));
    const lines = corrupted.split("\n");
    switch (randomInteger(rng, 5)) {
      case 0:
        corrupted = corrupted.slice(0, at);
        break;
      case 1:
        corrupted =
          corrupted.slice(0, at) + (TOKENS[randomInteger(rng, TOKENS.length)] ?? "") + corrupted.slice(at);
        break;
      case 2:
        corrupted = corrupted.slice(0, at) + corrupted.slice(end);
        break;
      case 3:
        corrupted =
          corrupted.slice(0, at) + String.fromCharCode(randomInteger(rng, 256)) + corrupted.slice(at + 1);
        break;
      default:
        lines.splice(randomInteger(rng, lines.length), 0, lines[randomInteger(rng, lines.length)] ?? "");
        corrupted = lines.join("\n");
    }
  }
  return corrupted;
}

if (import.meta.main) {
  const [count = "1000000", seed = "1"] = process.argv.slice(2);
  console.log(JSON.stringify({ seed: Number(seed), ...fuzzResponses(Number(count), Number(seed)) }));
}
