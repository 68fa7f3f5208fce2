import { CephKey } from "@cluster-os/api";
import { seededRng } from "@cluster-os/std";
import { expect } from "chai";
import { generateCephKey, generateUuid } from "../src/keys/index.ts";

describe("storage keys", () => {
  it("encodes 16 random bytes as an AES key of cephx", () => {
    const key = Buffer.from(CephKey.parse(generateCephKey(seededRng(7))), "base64");
    expect(key.subarray(0, 12).toString("hex")).to.equal("010000000000000000001000");
    expect([...key.subarray(12)]).to.deep.equal([...seededRng(7).bytes(16)]);
  });

  it("generates distinct UUIDs of version 4", () => {
    const rng = seededRng(7);
    const uuids = Array.from({ length: 50 }, () => generateUuid(rng));
    expect(new Set(uuids).size).to.equal(50);
    for (const uuid of uuids)
      expect(uuid).to.match(/^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/);
  });
});
