import { expect } from "chai";
import * as fc from "fast-check";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { createSocket } from "node:dgram";
import { silentLogger } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import { formatAddress, parseAddress } from "../src/drivers/endpoint.ts";
import { openNetwork, type Callers, type Network, type NetworkOptions } from "../src/drivers/index.ts";
import { broadcastAddress } from "../src/drivers/interfaces.ts";
import { sourceOf, ConnectionLimiter } from "../src/drivers/connection-limiter.ts";

/** Returns a UDP port that is currently free. */
async function freePort(): Promise<number> {
  const socket = createSocket("udp6");
  await new Promise<void>((resolve) => socket.bind(0, "::", resolve));
  const { port } = socket.address();
  await new Promise<void>((resolve) => socket.close(() => resolve()));
  return port;
}

/** Opens a network on a free port. Retries if another process takes the port first or uses it for TCP. */
async function openAnywhere(
  options: Omit<NetworkOptions, "port">,
): Promise<{ readonly network: Network; readonly port: number }> {
  for (let attempt = 1; ; attempt += 1) {
    const port = await freePort();
    try {
      return { network: await openNetwork({ ...options, port }), port };
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE" || attempt === 20) throw error;
    }
  }
}

const MEMBER = "127.0.0.200";
/** Rejects messages that start with a zero, and treats one host as a member. */
const callers: Callers = { refuses: ([first]) => first === 0, isMemberAt: (host) => host === MEMBER };

async function openPair() {
  const received: { from: string; bytes: Uint8Array }[] = [];
  const common = { logger: silentLogger, callers, isWanted: (name: string) => name === "lo" };
  const { network: a, port: portA } = await openAnywhere({ ...common, onDatagram: () => {} });
  const { network: b, port: portB } = await openAnywhere({
    ...common,
    onDatagram: (from, bytes) => received.push({ from, bytes }),
  });
  const next = () => waitFor(() => received.shift(), { what: "a message", timeoutMs: 5000, everyMs: 5 });
  return { a, b, portA, portB, next, received };
}

describe("network", () => {
  it("releases its sockets if the port is taken", async () => {
    const taken = createServer();
    await new Promise<void>((resolve) => taken.listen(0, "::", resolve));
    const { port } = taken.address() as AddressInfo;
    const options = { logger: silentLogger, callers, isWanted: () => false, onDatagram: () => {} };
    const error: unknown = await openNetwork({ ...options, port }).catch((caught: unknown) => caught);
    expect(error).to.have.property("code", "EADDRINUSE");
    // An exclusive bind succeeds only if the failed attempt closed its socket.
    const alone = createSocket({ type: "udp6" });
    await new Promise<void>((resolve, reject) => {
      alone.once("error", reject).bind({ port, address: "::", exclusive: true }, resolve);
    });
    alone.close();
    await new Promise((resolve) => taken.close(resolve));
  });

  for (const host of ["127.0.0.1", "[::1]"]) {
    for (const size of [1, 1200, 1201, 200_000]) {
      it(`delivers ${size} bytes to ${host} with the reply address`, async () => {
        const { a, b, portA, portB, next } = await openPair();
        await using _a = a;
        await using _b = b;
        const bytes = new Uint8Array(size).map((_, at) => 1 + (at % 251));
        a.send(`${host}:${portB}`, bytes);
        const message = await next();
        expect(message.from).to.equal(`${host}:${portA}`);
        expect(Buffer.compare(message.bytes, bytes)).to.equal(0);
      });
    }
  }

  it("sends a small message over TCP on request, and reports the transport", async () => {
    const ways: unknown[] = [];
    const common = { logger: silentLogger, callers, isWanted: (name: string) => name === "lo" };
    const { network, port } = await openAnywhere({
      ...common,
      onDatagram: (_from, _bytes, byStream) => ways.push(byStream),
    });
    await using _network = network;
    for (const byStream of [true, undefined] as const) {
      network.send(`127.0.0.1:${port}`, new Uint8Array([7]), { byStream });
      await waitFor(() => ways.length > 0, { what: "the message", timeoutMs: 5_000, everyMs: 5 });
      expect(ways.splice(0)).to.deep.equal([byStream]);
    }
  });

  it("drops a stream that announces an oversized message, and keeps running", async () => {
    const { a, b, portB, next } = await openPair();
    await using _a = a;
    await using _b = b;
    const liar = connect(portB, "127.0.0.1");
    liar.write(Buffer.from([0xff, 0xff, 0xff, 0xff, 0x21, 0xee, 1, 2, 3]));
    await new Promise((resolve) => liar.on("close", resolve));
    a.send(`127.0.0.1:${portB}`, new Uint8Array([7]));
    expect((await next()).bytes[0]).to.equal(7);
  });

  it("logs an oversized message once for a member, and never for a non-member", async () => {
    const lines: string[] = [];
    const logger = { ...silentLogger, warn: (...words: unknown[]) => void lines.push(JSON.stringify(words)) };
    const options = { logger, callers, isWanted: () => false, onDatagram: () => {} };
    const { network, port } = await openAnywhere(options);
    await using _network = network;
    for (const localAddress of ["127.0.0.9", MEMBER, MEMBER]) {
      const liar = connect({ port, host: "127.0.0.1", localAddress });
      liar.write(Buffer.from([0x00, 0x98, 0x96, 0x80, 0x21, 0xee, 1, 2, 3]));
      await new Promise((resolve) => liar.on("close", resolve));
    }
    expect(lines).to.have.length(1);
    expect(lines[0]).to.include(`${MEMBER} announced a message that exceeds the size limit`);
  });

  it("does not throw for invalid or unreachable addresses", async () => {
    const { a, b } = await openPair();
    await using _a = a;
    await using _b = b;
    for (const to of ["", "nonsense", "[fe80::1%none9]:1", "127.0.0.1:1", "127.0.0.1:99999"]) {
      a.send(to, new Uint8Array(3));
      a.send(to, new Uint8Array(3000));
    }
  });
});

describe("connections to the gossip port", () => {
  const MEGABYTE = 1024 * 1024;
  const opened: Socket[] = [];
  afterEach(() => {
    for (const socket of opened.splice(0)) socket.destroy();
  });

  /** Connects from one of this host's loopback addresses, and optionally sends bytes. */
  function call(port: number, localAddress: string, bytes?: Uint8Array): Socket {
    const socket = connect({ port, host: "127.0.0.1", localAddress });
    opened.push(socket);
    socket.on("error", () => {}).resume();
    if (bytes) socket.write(bytes);
    return socket;
  }
  const frame = (length: number, ...parts: readonly Uint8Array[]): Uint8Array => {
    const header = Buffer.alloc(6);
    header.writeUInt32BE(length, 0);
    header.writeUInt16BE(8_686, 4);
    return Buffer.concat([header, ...parts]);
  };
  const ones = (length: number): Uint8Array => new Uint8Array(length).fill(1);
  const isShut = (socket: Socket): boolean => socket.destroyed;
  const shut = (sockets: readonly Socket[], count: number): Promise<unknown> =>
    waitFor(() => sockets.filter(isShut).length >= count, { what: `${count} are shut`, timeoutMs: 8_000 });

  it("are limited per non-member, and non-members cannot exhaust the members' slots", async () => {
    const { a, b, portB, next, received } = await openPair();
    await using _a = a;
    await using _b = b;
    const greedy = Array.from({ length: 20 }, () => call(portB, "127.0.0.2", frame(2_000, ones(500))));
    await shut(greedy, 16);
    // Use enough addresses to reach the total limit.
    const many = Array.from({ length: 80 }, (_, at) =>
      call(portB, `127.0.0.${10 + (at >> 2)}`, frame(2_000, ones(500))),
    );
    await shut(many, 20);
    call(portB, MEMBER, frame(2_000, ones(2_000)));
    expect((await next()).from).to.equal(`${MEMBER}:8686`);
    greedy.find((socket) => !isShut(socket))?.destroy();
    const isReceived = (): boolean => {
      call(portB, "127.0.0.3", frame(3_000, ones(3_000)));
      return received.length > 0;
    };
    await waitFor(isReceived, { what: "another stranger in its place", timeoutMs: 5_000 });
  });

  it("are closed immediately for an invalid prefix, and soon if no prefix arrives", async () => {
    const { a, b, portB } = await openPair();
    await using _a = a;
    await using _b = b;
    const idle = call(portB, "127.0.0.2");
    const slow = call(portB, "127.0.0.2", frame(MEGABYTE, ones(100)));
    const foreign = call(portB, "127.0.0.3", frame(MEGABYTE, new Uint8Array(200)));
    await shut([foreign], 1);
    expect([idle, slow].map(isShut)).to.deep.equal([false, false]);
    await waitFor(() => [idle, slow].every(isShut), { what: "both are shut", timeoutMs: 6_000 });
  }).timeout(10_000);

  it("buffer little more than one maximum-size message per non-member", async () => {
    const { a, b, portB } = await openPair();
    await using _a = a;
    await using _b = b;
    const calls = [1, 2, 3].map(() => call(portB, "127.0.0.2", frame(4 * MEGABYTE, ones(4 * MEGABYTE - 1))));
    await shut(calls, 2);
  });
});

describe("ConnectionLimiter", () => {
  const limits = { connections: [2, 3], bytes: [10, 15] } as const;

  it("limits connections per source and in total", () => {
    const limiter = new ConnectionLimiter(limits);
    const [first, ...others] = ["a", "a", "a", "b", "c"].map((host) => limiter.admit(host));
    expect(others.map((slot) => slot !== undefined)).to.deep.equal([true, false, true, false]);
    first?.release();
    first?.release();
    expect(["c", "c"].map((host) => limiter.admit(host) !== undefined)).to.deep.equal([true, false]);
  });

  it("releases a connection that exceeds the byte limit, without affecting others", () => {
    const limiter = new ConnectionLimiter(limits);
    const [one, other, third] = ["a", "a", "b"].map((host) => limiter.admit(host)!);
    expect([one!.reserve(6), other!.reserve(4), other!.reserve(1), one!.reserve(4)]).to.deep.equal([
      true,
      true,
      false,
      true,
    ]);
    expect([third!.reserve(5), third!.reserve(1), one!.reserve(0)]).to.deep.equal([true, false, true]);
    expect(other!.reserve(0), "it has left").to.equal(false);
  });
});

describe("the source of a connection", () => {
  const sources: [string, string][] = [
    ["10.0.0.7", "10.0.0.7"],
    ["[fe80::7%eth0]", "fe80::7%eth0"],
    ["[2001:db8:1:2:3:4:5:6]", "2001:db8:1:2"],
    ["[2001:db8::5:6]", "2001:db8:0:0"],
    ["[2001:db8:1:2::]", "2001:db8:1:2"],
    ["[::1]", "0:0:0:0"],
  ];
  for (const [host, source] of sources)
    it(`is ${source} for ${host}`, () => expect(sourceOf(host)).to.equal(source));
});

describe("addresses", () => {
  const table: [string, { host: string; port: number } | undefined][] = [
    ["10.0.0.7:8686", { host: "10.0.0.7", port: 8686 }],
    ["[fe80::7%eth0]:8686", { host: "fe80::7%eth0", port: 8686 }],
    ["[::1]:0", undefined],
    ["fe80::1:8686", undefined],
    ["host", undefined],
  ];
  for (const [text, endpoint] of table) {
    it(`parses ${text}`, () => {
      expect(parseAddress(text)).to.deep.equal(endpoint);
    });
  }

  it("round-trips", async () => {
    await fc.assert(
      fc.property(fc.oneof(fc.ipV4(), fc.ipV6()), fc.integer({ min: 1, max: 65_535 }), (host, port) => {
        fc.pre(!host.toLowerCase().startsWith("::ffff:"));
        expect(parseAddress(formatAddress({ host, port }))).to.deep.equal({ host, port });
      }),
    );
  });

  it("unwraps IPv4-mapped addresses", () => {
    expect(formatAddress({ host: "::ffff:10.0.0.7", port: 1 })).to.equal("10.0.0.7:1");
  });
});

describe("broadcast addresses", () => {
  const broadcasts: [string, string | undefined][] = [
    ["10.0.0.7/24", "10.0.0.255"],
    ["192.168.5.130/25", "192.168.5.255"],
    ["172.16.3.4/12", "172.31.255.255"],
    ["10.0.0.1/31", undefined],
    ["fd00::1/64", undefined],
  ];
  for (const [cidr, expected] of broadcasts) {
    it(`broadcast of ${cidr}`, () => {
      expect(broadcastAddress(cidr)).to.equal(expected);
    });
  }
});
