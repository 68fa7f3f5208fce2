import type { MeshStatus } from "@cluster-os/api";
import { expect } from "chai";
import { Handshakes } from "../src/report/handshakes.ts";
import { meshReach, meshReport } from "../src/report/mesh.ts";
import { NOW_MS } from "./fixtures.ts";

const SECOND = 1_000;
const HOUR = 3_600 * SECOND;

/** One peer. The times are in seconds: the monotonic clock, the wall clock's offset, and the handshake. */
class Fixture {
  readonly handshakes = new Handshakes();

  observe(at: number, offset: number, handshake: number | undefined): MeshStatus {
    const wallTimeMs = NOW_MS + at * SECOND + offset;
    const peer = { name: "n-b", address: "10.86.0.2", isAlive: true, rxBytes: 0, txBytes: 0 };
    const lastHandshakeMs = handshake === undefined ? undefined : NOW_MS + handshake * SECOND;
    const peers = [{ ...peer, ...(lastHandshakeMs !== undefined && { lastHandshakeMs }) }];
    const mesh = { interface: "cos0", implementation: "kernel" as const, peers };
    const corrected = this.handshakes.correct(mesh, at * SECOND, wallTimeMs);
    this.isUnreachable = meshReach(corrected, wallTimeMs).unreachable.length > 0;
    this.report = meshReport(corrected, wallTimeMs);
    return corrected;
  }

  isUnreachable = false;
  report: unknown;
}

describe("handshake times on the monotonic clock", () => {
  it("keeps a peer connected when the wall clock is stepped forward", () => {
    const fixture = new Fixture();
    fixture.observe(0, 0, -10);
    fixture.observe(5, HOUR, -10);
    expect(fixture.isUnreachable).to.equal(false);
    // A new handshake counts, whatever the wall clock shows.
    fixture.observe(120, HOUR, 118);
    fixture.observe(250, HOUR, 118);
    expect(fixture.isUnreachable).to.equal(false);
  });

  for (const [what, offset] of [
    ["unchanged", 0],
    ["set ahead", HOUR],
    ["set back", -HOUR],
  ] as const)
    it(`reports a peer as unreachable once, three minutes after its last handshake, with the wall clock ${what}`, () => {
      const fixture = new Fixture();
      fixture.observe(0, 0, -10);
      fixture.observe(169, offset, -10);
      expect(fixture.isUnreachable).to.equal(false);
      fixture.observe(171, offset, -10);
      expect(fixture.isUnreachable).to.equal(true);
      const { report } = fixture;
      fixture.observe(900, offset, -10);
      expect(fixture.report).to.deep.equal(report);
    });

  it("keeps a handshake for three minutes after the interface was recreated", () => {
    const fixture = new Fixture();
    fixture.observe(0, 0, -10);
    const { report } = fixture;
    fixture.observe(5, 0, undefined);
    expect(fixture.report).to.deep.equal(report);
    fixture.observe(169, 0, undefined);
    expect(fixture.isUnreachable).to.equal(false);
    fixture.observe(171, 0, undefined);
    expect(fixture.isUnreachable).to.equal(true);
  });

  it("treats a peer as unreachable if its first observed handshake is old or missing", () => {
    const fixture = new Fixture();
    fixture.observe(0, 0, -200);
    expect(fixture.isUnreachable).to.equal(true);
    fixture.observe(5, 0, undefined);
    expect(fixture.isUnreachable).to.equal(true);
  });
});
