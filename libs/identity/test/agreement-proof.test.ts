import { createRequire } from "node:module";
import { seededRng, toHex } from "@cluster-os/std";
import { expect } from "chai";
import * as fc from "fast-check";
import { proveAgreementKey } from "../src/agreement-prover.ts";
import {
  agreementKeyFromPrivate,
  generateAgreementKey,
  generateIdentity,
  identityFromSeed,
  isAgreementKeyProven,
} from "../src/index.ts";

const PURPOSE = "test-key";

function pair(seed: number) {
  const rng = seededRng(seed);
  return { key: generateAgreementKey(rng), nodeId: generateIdentity(rng).nodeId };
}

describe("proof of possession of an agreement key", () => {
  it("is valid for its key, purpose and node", () => {
    for (let seed = 1; seed <= 50; seed += 1) {
      const { key, nodeId } = pair(seed);
      const proof = proveAgreementKey(key, PURPOSE, nodeId);
      expect(isAgreementKeyProven(key.publicKey, proof, PURPOSE, nodeId), `seed ${seed}`).to.equal(true);
    }
  });

  it("is invalid for another key, purpose or node", () => {
    const { key, nodeId } = pair(1);
    const other = pair(2);
    const proof = proveAgreementKey(key, PURPOSE, nodeId);
    expect(isAgreementKeyProven(other.key.publicKey, proof, PURPOSE, nodeId)).to.equal(false);
    expect(isAgreementKeyProven(key.publicKey, proof, "another-key", nodeId)).to.equal(false);
    expect(isAgreementKeyProven(key.publicKey, proof, PURPOSE, other.nodeId)).to.equal(false);
    // Another node knows only the public key, so it can sign only with a key of its own.
    const stolen = proveAgreementKey(other.key, PURPOSE, other.nodeId);
    expect(isAgreementKeyProven(key.publicKey, stolen, PURPOSE, other.nodeId)).to.equal(false);
  });

  it("is invalid if any bit changes", async () => {
    const { key, nodeId } = pair(3);
    const proof = proveAgreementKey(key, PURPOSE, nodeId);
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 511 }), (bit) => {
        const changed = new Uint8Array(proof);
        changed[bit >> 3]! ^= 1 << (bit & 7);
        expect(isAgreementKeyProven(key.publicKey, changed, PURPOSE, nodeId)).to.equal(false);
      }),
    );
  });

  it("is deterministic", () => {
    const { key, nodeId } = pair(4);
    expect(proveAgreementKey(key, PURPOSE, nodeId)).to.deep.equal(proveAgreementKey(key, PURPOSE, nodeId));
  });

  it("has the same bytes as in released versions", () => {
    // Created by commit 2c63ed8. The Ed25519 sign bit is 0 for the key of ones, and 1 for the others.
    const proofs = [
      [
        0,
        "7634b692619bd4cbbc584c9d0a69fb5477597aef952e72f743991329a5170ab6d08913434df6880bcf76c7f4af41e7d457f7333f297484e07e781738e2740d01",
      ],
      [
        1,
        "8872b957c5a718b2cbd706be31914656dcbc168d17baeaa9d2bc6306914e90792b97ca05990ea3e223bd04dc63e14725c25da0b98e9de9bbfa897e9733391307",
      ],
      [
        255,
        "4e504b46bd5a443bf8ab8ecfd763739b39f6af376330e53fc316b1dc14c2dbe5cd43000bfd228c8085dcd09669f50114a15446992a4c5aa5de57d4d16e8b3409",
      ],
    ] as const;
    const { nodeId } = identityFromSeed(new Uint8Array(32).fill(7));
    for (const [fill, proof] of proofs) {
      const key = agreementKeyFromPrivate(new Uint8Array(32).fill(fill));
      expect(toHex(proveAgreementKey(key, "wireguard-key", nodeId))).to.equal(proof);
    }
  });

  it("has the same bytes from the deprecated export, which `require()` can load", () => {
    const required = createRequire(import.meta.url)("../src/index.ts") as {
      readonly proveAgreementKey: typeof proveAgreementKey;
    };
    for (let seed = 1; seed <= 20; seed += 1) {
      const { key, nodeId } = pair(seed);
      const expected = proveAgreementKey(key, PURPOSE, nodeId);
      expect(required.proveAgreementKey(key, PURPOSE, nodeId), `seed ${seed}`).to.deep.equal(expected);
    }
  });

  it("rejects arbitrary bytes", async () => {
    const { nodeId } = pair(5);
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 40 }), fc.uint8Array({ maxLength: 80 }), (key, proof) => {
        expect(isAgreementKeyProven(key, proof, PURPOSE, nodeId)).to.equal(false);
      }),
    );
    for (const fill of [0, 0xff])
      expect(
        isAgreementKeyProven(new Uint8Array(32).fill(fill), new Uint8Array(64), PURPOSE, nodeId),
      ).to.equal(false);
  });
});
