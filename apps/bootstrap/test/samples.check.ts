import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { whyNotHere } from "@cluster-os/mesh/testing";
import { expect } from "chai";

const MINUTE_MS = 60_000;

/** Programs that prove in full what is proven here in small, and none of it by the clock: all hosts are busy at times. */
const PROOFS = [
  {
    what: "20,000 mutated datagrams and 2,000 streams: nothing is believed, nothing leaks",
    words: ["bad-input/main.ts", "--datagrams", "20000", "--streams", "2000"],
    needsNamespaces: false,
  },
  {
    what: "one of five machines is revoked: gone from every list and every WireGuard device",
    words: ["twenty/revocation.ts", "5", "60"],
    needsNamespaces: true,
  },
  {
    what: "the ring key is changed among five machines: none misses a message, and one that was away catches up",
    words: ["twenty/rotation.ts", "5", "3"],
    needsNamespaces: true,
  },
  {
    what: "a machine gets another lease: its peers reach it again before WireGuard's own keepalive",
    words: ["twenty/roaming.ts", "lease"],
    needsNamespaces: true,
  },
  {
    what: "a machine gets another card: the same, on link-local addresses alone",
    words: ["twenty/roaming.ts", "card"],
    needsNamespaces: true,
  },
  {
    what: "the address plan avoids a late lease, an overlap is reported, and a worker follows the cluster's open ports",
    words: ["twenty/networks.ts"],
    needsNamespaces: true,
  },
] as const;

const obstacle = await whyNotHere();

describe("bootstrap processes that run", () => {
  for (const { what, words, needsNamespaces } of PROOFS) {
    it(what, function () {
      if (needsNamespaces && obstacle !== undefined) {
        console.log(`      skipped: ${obstacle}`);
        return this.skip();
      }
      const [program, ...args] = words;
      const argv = ["--conditions=@cluster-os/source", join(import.meta.dirname, program), ...args];
      const { status, stdout, stderr } = spawnSync(process.execPath, argv, { encoding: "utf8" });
      console.log(stdout.trimEnd().replace(/^/gm, "      "));
      expect(status, stderr).to.equal(0);
    }).timeout(10 * MINUTE_MS);
  }
});
