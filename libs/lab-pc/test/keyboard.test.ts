import { expect } from "chai";
import { keysFor } from "../src/keyboard.ts";

describe("a PC", () => {
  it("has a keyboard for letters, digits and spaces", () => {
    expect(keysFor("Ok 2")).to.deep.equal([["shift", "o"], ["k"], ["spc"], ["2"], ["ret"]]);
    expect(() => keysFor("?")).to.throw("cannot type");
  });
});
