import { expect } from "chai";
import { fuzzNetlink } from "./fuzz.ts";

describe("corrupted netlink responses", () => {
  it("are parsed or rejected with a NetlinkFormatError (a sample; `nx run @cluster-os/node-wireguard:fuzz` takes a count)", () => {
    const { read, rejected } = fuzzNetlink(2_000, 1);
    expect(read).to.be.greaterThan(200);
    expect(rejected).to.be.greaterThan(200);
  });
});
