import { Notifier } from "@cluster-os/reconcile";
import { waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { throttled } from "../src/throttled.ts";

describe("a throttled trigger", () => {
  it("passes on the first event at once, and merges the next ones into one", async () => {
    const source = new Notifier();
    let fired = 0;
    using _subscription = throttled(source.trigger, 20)(() => void ++fired);
    for (let times = 0; times < 5; times += 1) source.notify();
    expect(fired).to.equal(1);
    await waitFor(() => fired > 1, { what: "the merged event", timeoutMs: 5000, everyMs: 50 });
    expect(fired).to.equal(2);
  });
});
