import { readFileSync } from "node:fs";
import { join } from "node:path";
import { concatBytes, fromHex, toHex, utf8 } from "@cluster-os/std";
import { expect } from "chai";
import { commitAllEntries } from "../src/plan/etcd-log.ts";

/** The start of a real log with ten entries, of which the last is uncommitted. Zeros follow. */
const log = new Uint8Array(readFileSync(join(import.meta.dirname, "data/etcd.wal")));

/** The offset after its last record. */
const END = 0x440;

function patched(content: Uint8Array): Uint8Array {
  const { offset, bytes } = commitAllEntries(content, 0n);
  const whole = new Uint8Array(Math.max(content.length, offset + bytes.length));
  whole.set(content);
  whole.set(bytes, offset);
  return whole;
}

describe("committing all entries of etcd's log", () => {
  it("appends one record", () => {
    const { offset, bytes } = commitAllEntries(log, 0n);
    expect(offset).to.equal(END);
    // The length, type and checksum, then term 2, the vote, and the index of the uncommitted entry.
    expect(toHex(bytes)).to.match(/^1800000000000000080310[0-9a-f]{10}1a0e080210aa93b496cdbdb8d764180a$/);
  });

  it("leaves a log that can be read to its end", () => {
    const { offset, bytes } = commitAllEntries(patched(log), 0n);
    expect(offset).to.equal(END + 32);
    expect(toHex(bytes)).to.include("180a");
  });

  it("overwrites a partial write from a power cut", () => {
    const torn = log.slice();
    torn.set(log.subarray(0x410, 0x438), END);
    torn[END + 20] = 0;
    expect(patched(torn)).to.deep.equal(patched(log));
  });

  it("commits up to the previous file if the newest has no entry yet", () => {
    // Such a file starts with the previous file's checksum and state.
    const header = concatBytes(fromHex("0800000000000000080410fed495ba0e"), commitAllEntries(log, 0n).bytes);
    expect(toHex(commitAllEntries(concatBytes(header, new Uint8Array(64)), 8n).bytes)).to.match(/1807(00)*$/);
  });

  it("rejects a file that is not a log", () => {
    expect(() => commitAllEntries(new Uint8Array(64), 0n)).to.throw(
      "does not record which entries were committed",
    );
    expect(() => commitAllEntries(utf8("a file of something else"), 0n)).to.throw(
      "does not record which entries were committed",
    );
  });
});
