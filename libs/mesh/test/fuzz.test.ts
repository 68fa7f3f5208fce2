import { expect } from "chai";
import { fuzzResponses } from "./fuzz.ts";

describe("corrupted responses of userspace WireGuard", () => {
  it("are parsed or rejected with a WireGuardError (a sample; `nx run @cluster-os/mesh:fuzz` takes a count)", () => {
    const { read, rejected } = fuzzResponses(3_000, 1);
    expect(read).to.be.greaterThan(300);
    expect(rejected).to.be.greaterThan(300);
  });
});
