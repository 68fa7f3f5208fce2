import { seededRng } from "@cluster-os/std";
import { expect } from "chai";
import { warmUp } from "../src/index.ts";

describe("a rehearsal", () => {
  it("terminates for any seed, and yields after each message", () => {
    for (let seed = 1; seed <= 20; seed += 1)
      expect([...warmUp(seededRng(seed))].length, `seed ${seed}`).to.be.within(100, 1_000);
  });
});
