import { readFileSync } from "node:fs";
import { join } from "node:path";
import { concatBytes, fromHex, toHex, utf8 } from "@cluster-os/std";
import { expect } from "chai";
import { agreeOnAll } from "../src/plan/etcd-log.ts";

/** The beginning of a real one: of its ten entries the last was not agreed on. Zeros follow. */
const log = new Uint8Array(readFileSync(join(import.meta.dirname, "data/etcd.wal")));

/** Where that ends. */
const END = 0x440;

function patched(content: Uint8Array): Uint8Array {
  const { offset, bytes } = agreeOnAll(content, 0n);
  const whole = new Uint8Array(Math.max(content.length, offset + bytes.length));
  whole.set(content);
  whole.set(bytes, offset);
  return whole;
}

describe("etcd's log, all of which is to be agreed on", () => {
  it("gets one more record, after the last one", () => {
    const { offset, bytes } = agreeOnAll(log, 0n);
    expect(offset).to.equal(END);
    // Its length, type and checksum; term 2, its vote, and the entry that was not agreed on.
    expect(toHex(bytes)).to.match(/^1800000000000000080310[0-9a-f]{10}1a0e080210aa93b496cdbdb8d764180a$/);
  });

  it("is read to its end again with that", () => {
    const { offset, bytes } = agreeOnAll(patched(log), 0n);
    expect(offset).to.equal(END + 32);
    expect(toHex(bytes)).to.include("180a");
  });

  it("loses what a loss of power left half-written", () => {
    const torn = log.slice();
    torn.set(log.subarray(0x410, 0x438), END);
    torn[END + 20] = 0;
    expect(patched(torn)).to.deep.equal(patched(log));
  });

  it("is agreed on up to the file before, where the newest has no entry yet", () => {
    // Such a one begins with the checksum of the one before, and its state.
    const begun = concatBytes(fromHex("0800000000000000080410fed495ba0e"), agreeOnAll(log, 0n).bytes);
    expect(toHex(agreeOnAll(concatBytes(begun, new Uint8Array(64)), 8n).bytes)).to.match(/1807(00)*$/);
  });

  it("is refused if it is none", () => {
    expect(() => agreeOnAll(new Uint8Array(64), 0n)).to.throw("does not record which entries were committed");
    expect(() => agreeOnAll(utf8("a file of something else"), 0n)).to.throw(
      "does not record which entries were committed",
    );
  });
});
