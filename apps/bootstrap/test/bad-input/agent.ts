/** The process under test: bootstrap's real sockets, driver and protocol, started from a member's persisted state. */
import { readdirSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { NodeProtocol } from "@cluster-os/formation";
import { description } from "@cluster-os/formation/testing";
import { agreementKeyFromPrivate, identityFromSeed } from "@cluster-os/identity";
import { openNetwork } from "@cluster-os/membership/drivers";
import { silentLogger } from "@cluster-os/std";
import { systemClock, systemRng } from "@cluster-os/std/drivers";
import { ProtocolDriver } from "../../src/protocol/driver.ts";
import { StateFile } from "../../src/protocol/state-file.ts";

export interface AgentOptions {
  /** The persisted state of a member. */
  readonly state: Uint8Array;
  readonly statePath: string;
  readonly identitySeed: Uint8Array;
  readonly sealingKey: Uint8Array;
}

export type AgentQuery = "received" | "report";

export interface AgentReport {
  readonly port: number;
  /** The number of complete messages received, as datagrams or streams. */
  readonly received: number;
  readonly counters: Readonly<Record<string, number>>;
  /**
   * The other members and the keys of the signed cluster records. The node's own entry is excluded, because the node changes it
   * without input, for example when a gossip encryption key expires.
   */
  readonly knownState: string;
  readonly residentBytes: number;
  readonly openFiles: number;
}

process.once("message", (options: AgentOptions) => void run(options));
// Exit with the parent.
process.on("disconnect", () => process.exit(1));

async function run(options: AgentOptions): Promise<void> {
  const sealing = agreementKeyFromPrivate(options.sealingKey);
  const protocol = new NodeProtocol({
    identity: identityFromSeed(options.identitySeed),
    wireguardKey: sealing.publicKey,
    sealing,
    joinKey: new Uint8Array(32).fill(5),
    description: description(),
    state: options.state,
    lanSubnets: [],
    rng: systemRng,
    wallTime: () => systemClock.wallTime(),
    now: systemClock.now(),
  });
  const self = protocol.status.nodeId;
  let received = 0;
  const port = await freePort();
  const network = await openNetwork({
    port,
    logger: silentLogger,
    callers: protocol,
    isWanted: (name) => name === "lo",
    onDatagram: (from, bytes) => {
      received += 1;
      void driver.feed({ kind: "datagram", from, bytes });
    },
  });
  const driver = new ProtocolDriver({
    protocol,
    outlets: {
      stateFile: new StateFile({ path: options.statePath, logger: silentLogger }),
      // The recorded cluster is not running, so responses are dropped.
      send: () => {},
      multicast: () => {},
      notify: () => {},
    },
    clock: systemClock,
    logger: silentLogger,
  });
  await driver.feed({ kind: "wake" });
  process.on("message", (query: AgentQuery) => process.send?.(query === "received" ? received : report()));

  function report(): AgentReport {
    globalThis.gc?.();
    const members = protocol
      .members()
      .filter(({ nodeId }) => nodeId !== self)
      .map(({ nodeId, incarnation, address }) => [nodeId, incarnation, address]);
    return {
      port,
      received,
      counters: protocol.counters(),
      knownState: JSON.stringify([members, [...protocol.facts().keys()]]),
      residentBytes: process.memoryUsage.rss(),
      openFiles: readdirSync("/proc/self/fd").length,
    };
  }
  void network;
}

async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, "::", resolve));
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  return port;
}
