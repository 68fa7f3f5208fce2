import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { NodeProtocol, NodeProtocolEffect, NodeProtocolInput } from "@cluster-os/formation";
import type { Logger } from "@cluster-os/std";
import { systemClock, waitFor, writeFileAtomic } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { ProtocolDriver } from "../../src/protocol/driver.ts";
import { StateFile } from "../../src/protocol/state-file.ts";

const PROMISE = new Uint8Array([1, 2, 3]);
const RESPONSE = new Uint8Array([4]);

/** Returns a fake protocol that responds to every input, and persists its state before the first response. */
function protocol(): NodeProtocol & { readonly received: NodeProtocolInput[] } {
  const received: NodeProtocolInput[] = [];
  const step = (input: NodeProtocolInput): readonly NodeProtocolEffect[] => {
    received.push(input);
    const response: NodeProtocolEffect = { kind: "send", to: "[::1]:1", bytes: RESPONSE };
    return received.length === 1 ? [{ kind: "persist", state: PROMISE }, response] : [response];
  };
  return { received, step, wakeAt: Infinity } as unknown as NodeProtocol & {
    readonly received: NodeProtocolInput[];
  };
}

function recorder(): Logger & { readonly lines: string[] } {
  const lines: string[] = [];
  const record = (message: string): void => void lines.push(message);
  return { lines, debug: record, info: record, warn: record, error: record, child: () => recorder() };
}

describe("the protocol on a node whose disk is full", () => {
  let directory: string;
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "bootstrap-state-"));
  });
  afterEach(() => rm(directory, { recursive: true }));

  function setUp() {
    const disk = { isFull: true, attempts: 0 };
    const logger = recorder();
    const stateFile = new StateFile({
      path: join(directory, "state"),
      logger,
      again: { initialMs: 1, maxMs: 2, factor: 2 },
      write: (path, content, options) => {
        disk.attempts += 1;
        const full = Object.assign(new Error("ENOSPC: no space left on device"), { code: "ENOSPC" });
        return disk.isFull ? Promise.reject(full) : writeFileAtomic(path, content, options);
      },
    });
    const sent: Uint8Array[] = [];
    const core = protocol();
    const driver = new ProtocolDriver({
      protocol: core,
      outlets: { stateFile, send: ({ bytes }) => sent.push(bytes), multicast: () => {}, notify: () => {} },
      clock: systemClock,
      logger,
    });
    return { disk, logger, stateFile, sent, core, driver };
  }
  const datagram: NodeProtocolInput = { kind: "datagram", from: "[::1]:1", bytes: RESPONSE };

  it("keeps running, logs once, retries, and sends nothing before its state is persisted", async () => {
    const { disk, logger, stateFile, sent, driver } = setUp();
    await using _ = driver;
    const responded = driver.feed(datagram);
    void driver.feed(datagram);
    await waitFor(() => disk.attempts > 3, { what: "further attempts", timeoutMs: 5_000, everyMs: 1 });
    expect(sent).to.deep.equal([]);
    expect(stateFile.problem).to.match(/no space left/);
    expect(logger.lines).to.deep.equal([
      "cannot write the state file; this node sends no cluster messages until it can",
    ]);
    disk.isFull = false;
    await responded;
    await driver.feed(datagram);
    expect(sent).to.have.length(3);
    expect(new Uint8Array(await readFile(join(directory, "state")))).to.deep.equal(PROMISE);
    expect(stateFile.problem).to.equal(undefined);
    expect(logger.lines.at(-1)).to.equal("the state file is writable again");
  });

  it("bounds the number of queued messages while it waits", async () => {
    const { disk, core, driver } = setUp();
    await using _ = driver;
    for (let count = 0; count < 50_000; count += 1) void driver.feed(datagram);
    disk.isFull = false;
    await driver.feed({ kind: "wake" });
    expect(core.received.length).to.be.at.most(1_100);
    expect(core.received.at(-1)).to.deep.equal({ kind: "wake" });
  });

  it("bounds the bytes of queued messages, and still accepts small ones", async () => {
    const { disk, core, driver } = setUp();
    await using _ = driver;
    const large: NodeProtocolInput = {
      kind: "datagram",
      from: "[::1]:1",
      bytes: new Uint8Array(4 * 1024 * 1024),
    };
    void driver.feed(datagram);
    for (let count = 0; count < 500; count += 1) void driver.feed(large);
    for (let count = 0; count < 10; count += 1) void driver.feed(datagram);
    disk.isFull = false;
    await driver.feed({ kind: "wake" });
    const sizes = core.received.map((input) => (input.kind === "datagram" ? input.bytes.length : 0));
    expect(sizes.reduce((sum, size) => sum + size, 0)).to.be.at.most(16 * 1024 * 1024);
    expect(sizes.filter((size) => size === RESPONSE.length)).to.have.length(11);
  });

  it("can still be stopped", async () => {
    const { driver, sent } = setUp();
    void driver.feed(datagram);
    await driver[Symbol.asyncDispose]();
    expect(sent).to.deep.equal([]);
    expect(process.exitCode).to.equal(undefined);
  });
});
