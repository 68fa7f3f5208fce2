import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { reasonToSkip } from "@cluster-os/mesh/testing";
import { expect } from "chai";

const MINUTE_MS = 60_000;

/** Scaled-down runs of the test programs. None asserts on elapsed time, because any host can be busy. */
const SAMPLES = [
  {
    what: "20,000 mutated datagrams and 2,000 streams: none is accepted, and nothing leaks",
    command: ["bad-input/main.ts", "--datagrams", "20000", "--streams", "2000"],
    needsNamespaces: false,
  },
  {
    what: "one of five nodes is revoked: it is removed from every member list and every WireGuard device",
    command: ["./multi-node/revocation.ts", "5", "60"],
    needsNamespaces: true,
  },
  {
    what: "five nodes rotate the gossip encryption key: none misses a message, and an offline node catches up",
    command: ["./multi-node/rotation.ts", "5", "3"],
    needsNamespaces: true,
  },
  {
    what: "a node gets another DHCP lease: its peers reach it again before WireGuard's own keepalive",
    command: ["./multi-node/roaming.ts", "lease"],
    needsNamespaces: true,
  },
  {
    what: "a node gets another NIC: its peers reach it again with only link-local addresses",
    command: ["./multi-node/roaming.ts", "interface"],
    needsNamespaces: true,
  },
  {
    what: "the address plan avoids a late lease, an overlap is reported, and a worker follows the cluster's open ports",
    command: ["./multi-node/networks.ts"],
    needsNamespaces: true,
  },
] as const;

const skipReason = await reasonToSkip();

describe("running bootstrap processes", () => {
  for (const { what, command, needsNamespaces } of SAMPLES) {
    it(what, function () {
      if (needsNamespaces && skipReason !== undefined) {
        console.log(`      skipped: ${skipReason}`);
        return this.skip();
      }
      const [program, ...args] = command;
      const argv = ["--conditions=@cluster-os/source", join(import.meta.dirname, program), ...args];
      const { status, stdout, stderr } = spawnSync(process.execPath, argv, { encoding: "utf8" });
      console.log(stdout.trimEnd().replace(/^/gm, "      "));
      expect(status, stderr).to.equal(0);
    }).timeout(10 * MINUTE_MS);
  }
});
