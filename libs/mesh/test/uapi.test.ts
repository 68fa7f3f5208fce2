import { expect } from "chai";
import * as fc from "fast-check";
import { toHex } from "@cluster-os/std";
import { WireGuardError, type DeviceState } from "../src/index.ts";
import { checkResponse, encodeChange, parseState } from "../src/uapi.ts";

const key = (byte: number): Uint8Array => new Uint8Array(32).fill(byte);
const same = (privateKey: Uint8Array): Uint8Array => privateKey;

describe("userspace protocol", () => {
  it("encodes a change, never replacing the peers", () => {
    const text = encodeChange({
      privateKey: key(1),
      listenPort: 51820,
      peers: [
        { kind: "remove-peer", publicKey: key(2) },
        {
          kind: "set-peer",
          publicKey: key(3),
          endpoint: "[fe80::1%eth0]:51820",
          allowedIps: ["10.86.0.2/32"],
          persistentKeepaliveS: 25,
        },
      ],
    });
    expect(text.split("\n")).to.deep.equal([
      "set=1",
      `private_key=${toHex(key(1))}`,
      "listen_port=51820",
      `public_key=${toHex(key(2))}`,
      "remove=true",
      `public_key=${toHex(key(3))}`,
      "endpoint=[fe80::1%eth0]:51820",
      "persistent_keepalive_interval=25",
      "replace_allowed_ips=true",
      "allowed_ip=10.86.0.2/32",
      "",
      "",
    ]);
  });

  it("parses a state", () => {
    const response = [
      `private_key=${toHex(key(1))}`,
      "listen_port=51820",
      "fwmark=0",
      `public_key=${toHex(key(2))}`,
      "preshared_key=0000000000000000000000000000000000000000000000000000000000000000",
      "protocol_version=1",
      "endpoint=[fe80::2%eth0]:51820",
      "last_handshake_time_sec=1800000000",
      "last_handshake_time_nsec=5000000",
      "tx_bytes=10",
      "rx_bytes=20",
      "persistent_keepalive_interval=25",
      "allowed_ip=10.86.0.2/32",
      "allowed_ip=10.112.2.0/24",
      `public_key=${toHex(key(3))}`,
      "last_handshake_time_sec=0",
      "last_handshake_time_nsec=0",
      "persistent_keepalive_interval=0",
      "errno=0",
      "",
      "",
    ].join("\n");
    expect(parseState("cos0", response, same)).to.deep.equal({
      name: "cos0",
      publicKey: key(1),
      listenPort: 51820,
      peers: [
        {
          publicKey: key(2),
          endpoint: "[fe80::2%eth0]:51820",
          latestHandshakeMs: 1_800_000_000_005,
          txBytes: 10,
          rxBytes: 20,
          persistentKeepaliveS: 25,
          allowedIps: ["10.86.0.2/32", "10.112.2.0/24"],
        },
        { publicKey: key(3), allowedIps: [], rxBytes: 0, txBytes: 0 },
      ],
    });
  });

  const failures: [string, string][] = [
    ["errno=-98\n\n", "WireGuard interface cos0 rejected the request with error 98: the UDP port is in use"],
    ["errno=-22\n\n", "error 22: the request has an unknown field"],
    ["errno=1\n\n", "error 1: see errno(3)"],
    ["", "cos0 is truncated"],
    ["listen_port=1\n", "cos0 is truncated"],
  ];
  for (const [response, message] of failures) {
    it(`reports ${JSON.stringify(response)} as: ${message}`, () => {
      expect(() => checkResponse("cos0", response)).to.throw(WireGuardError, message);
    });
  }

  it("round-trips any state through the daemon's format", async () => {
    await fc.assert(
      fc.property(deviceState, (state) => {
        expect(parseState(state.name, render(state), same)).to.deep.equal(state);
      }),
    );
  });

  it("rejects invalid numbers and keys, and never shows a key", () => {
    const broken = [
      `private_key=${"g".repeat(64)}`,
      `private_key=${toHex(key(1)).slice(2)}`,
      "listen_port=-1",
      "listen_port=1e3",
    ];
    for (const line of broken) {
      const failure = thrown(() => parseState("cos0", `${line}\nerrno=0\n\n`, same));
      expect(failure).to.be.instanceOf(WireGuardError);
      expect(String(failure)).to.include("cos0").and.not.include(line.split("=")[1]);
    }
  });

  it("returns a state or a WireGuardError for a corrupted response, and never invents a peer", async () => {
    const line = fc.oneof(
      fc.string(),
      fc.constantFrom(
        "errno=0",
        "public_key=zz",
        "private_key=",
        "listen_port=x",
        "endpoint=",
        "rx_bytes=",
        "=",
        "",
      ),
    );
    const corruption = fc.array(fc.record({ at: fc.nat(), line: fc.option(line) }), { maxLength: 5 });
    await fc.assert(
      fc.property(deviceState, corruption, (state, changes) => {
        const lines = render(state).split("\n");
        for (const change of changes)
          lines.splice(change.at % lines.length, 1, ...(change.line === null ? [] : [change.line]));
        const parsed = thrown(() => parseState("cos0", lines.join("\n"), same));
        if (parsed instanceof Error) {
          expect(parsed).to.be.instanceOf(WireGuardError);
          return;
        }
        const known = new Set(state.peers.map(({ publicKey }) => toHex(publicKey)));
        for (const { publicKey } of (parsed as DeviceState).peers) expect(known).to.include(toHex(publicKey));
      }),
      { numRuns: 500 },
    );
  });
});

/** Returns the result of `action`, or the error that it throws. */
function thrown(action: () => unknown): unknown {
  try {
    return action();
  } catch (error) {
    return error;
  }
}

const bytes32 = fc.uint8Array({ minLength: 32, maxLength: 32 });
const counter = fc.nat(Number.MAX_SAFE_INTEGER);
const peerState = fc.record(
  {
    publicKey: bytes32,
    allowedIps: fc.array(fc.constantFrom("10.86.0.2/32", "10.112.2.0/24", "fd00::/64")),
    rxBytes: counter,
    txBytes: counter,
    endpoint: fc.constantFrom("10.0.0.7:51820", "[fe80::7%eth0]:51820"),
    persistentKeepaliveS: fc.integer({ min: 1, max: 65_535 }),
    latestHandshakeMs: fc.integer({ min: 1, max: 2 ** 43 }),
  },
  { requiredKeys: ["publicKey", "allowedIps", "rxBytes", "txBytes"], noNullPrototype: true },
);
const deviceState: fc.Arbitrary<DeviceState> = fc.record(
  {
    name: fc.constant("cos0"),
    publicKey: bytes32,
    listenPort: fc.nat(65_535),
    peers: fc.uniqueArray(peerState, { maxLength: 5, selector: ({ publicKey }) => toHex(publicKey) }),
  },
  { requiredKeys: ["name", "listenPort", "peers"], noNullPrototype: true },
);

/** Renders a response as wireguard-go does (device/uapi.go, IpcGetOperation). The public key stands in for the private key. */
function render(state: DeviceState): string {
  const lines = state.publicKey === undefined ? [] : [`private_key=${toHex(state.publicKey)}`];
  if (state.listenPort !== 0) lines.push(`listen_port=${state.listenPort}`);
  for (const peer of state.peers) {
    const handshakeMs = peer.latestHandshakeMs ?? 0;
    lines.push(
      `public_key=${toHex(peer.publicKey)}`,
      `preshared_key=${"0".repeat(64)}`,
      "protocol_version=1",
    );
    if (peer.endpoint !== undefined) lines.push(`endpoint=${peer.endpoint}`);
    lines.push(`last_handshake_time_sec=${Math.floor(handshakeMs / 1000)}`);
    lines.push(`last_handshake_time_nsec=${(handshakeMs % 1000) * 1e6}`);
    lines.push(`tx_bytes=${peer.txBytes}`, `rx_bytes=${peer.rxBytes}`);
    lines.push(`persistent_keepalive_interval=${peer.persistentKeepaliveS ?? 0}`);
    lines.push(...peer.allowedIps.map((entry) => `allowed_ip=${entry}`));
  }
  return [...lines, "errno=0", "", ""].join("\n");
}
