import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { Timeouts } from "@cluster-os/std";
import { delay, waitFor } from "@cluster-os/std/drivers";
import { Units } from "../src/index.ts";

describe("Units", () => {
  let invocations: string;
  let calls: string[];
  let states: Record<string, string>;
  let now: number;
  let units: Units;

  const set = (unit: string, state: string, invocation?: string) => {
    states[unit] = state;
    rmSync(join(invocations, `invocation:${unit}`), { force: true });
    if (invocation) symlinkSync(invocation, join(invocations, `invocation:${unit}`));
  };

  beforeEach(() => {
    [invocations, calls, states, now] = [mkdtempSync(join(tmpdir(), "host-units-")), [], {}, 0];
    const systemctl = ([verb, ...rest]: readonly string[]) => {
      calls.push(verb!);
      const blocks = rest
        .slice(1)
        .map((unit) => `Id=${unit}\nActiveState=${states[unit] ?? "inactive"}\nJob=`);
      return Promise.resolve(blocks.join("\n\n"));
    };
    units = new Units({ invocations, systemctl, clock: { now: () => now } });
  });
  afterEach(() => rmSync(invocations, { recursive: true }));

  it("queries settled services once, until a link changes or ten minutes pass", async () => {
    set("a.service", "active", "1");
    for (let round = 0; round < 3; round += 1)
      expect(await units.states(["a.service", "b.service"])).to.deep.equal({
        "a.service": "active",
        "b.service": "inactive",
      });
    expect(calls).to.have.length(1);
    set("a.service", "failed");
    expect(await units.state("a.service")).to.equal("failed");
    set("a.service", "inactive");
    now += 600_000;
    expect(await units.state("a.service")).to.equal("inactive");
  });

  it("does not cache an active unit that has no link", async () => {
    set("a.timer", "active");
    await units.state("a.timer");
    set("a.timer", "inactive");
    expect(await units.state("a.timer")).to.equal("inactive");
  });

  it("scales the timeout of a query", async () => {
    const systemctl = (_: unknown, signal?: AbortSignal) => delay(5000, signal).then(() => "");
    const stuck = new Units({ invocations, systemctl });
    stuck.timeouts = new Timeouts(0.001);
    expect(await stuck.state("a.service").catch(String)).to.include("TimeoutError");
  });

  it("starts and stops only what needs it", async () => {
    set("a.service", "active", "1");
    await units.ensureStarted("a.service");
    await units.ensureStopped("b.service");
    await units.ensureStopped("a.service");
    await units.ensureStarted("b.service");
    expect(calls.filter((verb) => verb !== "show")).to.deep.equal(["stop", "start"]);
  });

  it("fires at a start, and again until the unit has settled", async () => {
    const seen: string[] = [];
    using _ = units.changed("a.service")(
      () => void units.state("a.service").then((state) => seen.push(state)),
    );
    set("a.service", "activating", "1");
    await waitFor(() => seen.includes("activating"), { what: "the start", timeoutMs: 8000, everyMs: 2 });
    states["a.service"] = "active";
    await waitFor(() => seen.includes("active"), {
      what: "the end of the start",
      timeoutMs: 8000,
      everyMs: 2,
    });
  });
});
