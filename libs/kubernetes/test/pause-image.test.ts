import { PLACEHOLDER_IMAGE } from "@cluster-os/api";
import { expect } from "chai";
import { PAUSE_IMAGE } from "../src/settings.ts";

describe("the sandbox image", () => {
  it("is the image of the placeholder pods, which no node could pull", () => {
    expect(PLACEHOLDER_IMAGE).to.equal(PAUSE_IMAGE);
  });
});
