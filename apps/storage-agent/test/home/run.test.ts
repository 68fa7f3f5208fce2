import { Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { bounded, run } from "../../src/directories/run.ts";

describe("work on the shared file system", () => {
  const timeouts = new Timeouts(0.001);

  it("scales the timeout of a program", async () => {
    const error = await run("sleep", ["600"], { timeouts }).catch((thrown: unknown) => thrown);
    expect(String(error)).to.include("sleep did not finish within 0.03 s");
  });

  it("scales the timeout of a call to the probe", async () => {
    const error = await bounded("listing", () => new Promise(() => {}), { timeouts }).catch(
      (thrown: unknown) => thrown,
    );
    expect(String(error)).to.include("listing did not finish within 0.03 s");
  });
});
