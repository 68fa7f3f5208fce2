import { once } from "node:events";
import { expect } from "chai";
import { Timeouts } from "../src/timeouts.ts";

describe("scaled timeouts", () => {
  it("leave durations unchanged by default", () => {
    expect([Timeouts.DEFAULT.ms(250), Timeouts.DEFAULT.seconds(8)]).to.deep.equal([250, 8]);
  });

  it("are integers for a fractional scale, without floating-point artifacts", () => {
    const timeouts = new Timeouts(1.1);
    expect([timeouts.ms(3000), timeouts.seconds(8), timeouts.seconds(100)]).to.deep.equal([3300, 9, 110]);
  });

  it("abort a signal after the scaled time", async () => {
    const signal = new Timeouts(1.5).signal(3);
    using _keepAlive = setInterval(() => {}, 1000);
    await once(signal, "abort");
    expect(signal.reason).to.have.property("name", "TimeoutError");
  });

  it("abort a signal with its parent", () => {
    const parent = new AbortController();
    const signal = Timeouts.DEFAULT.signal(60_000, parent.signal);
    parent.abort("stopping");
    expect(signal.reason).to.equal("stopping");
  });
});
