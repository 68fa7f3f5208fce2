import { expect } from "chai";
import { quantity } from "../src/plural.ts";

describe("quantity", () => {
  it("uses the singular only for one", () => {
    expect([0, 1, 2].map((count) => quantity(count, "node"))).to.deep.equal(["0 nodes", "1 node", "2 nodes"]);
  });

  it("takes an irregular plural", () => {
    expect(quantity(3, "copy", "copies")).to.equal("3 copies");
  });
});
