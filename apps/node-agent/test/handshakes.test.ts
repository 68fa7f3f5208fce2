import type { MeshStatus } from "@cluster-os/api";
import { expect } from "chai";
import { Handshakes } from "../src/report/handshakes.ts";
import { meshReach, meshReport } from "../src/report/mesh.ts";
import { NOW_MS } from "./fixtures.ts";

const SECOND = 1_000;
const HOUR = 3_600 * SECOND;

/** One peer; times in seconds: of the clock that nobody sets, how far the wall clock is off, and of the handshake. */
class Scene {
  readonly handshakes = new Handshakes();

  look(at: number, offset: number, handshake: number | undefined): MeshStatus {
    const wallTimeMs = NOW_MS + at * SECOND + offset;
    const peer = { name: "n-b", address: "10.86.0.2", isAlive: true, rxBytes: 0, txBytes: 0 };
    const lastHandshakeMs = handshake === undefined ? undefined : NOW_MS + handshake * SECOND;
    const peers = [{ ...peer, ...(lastHandshakeMs !== undefined && { lastHandshakeMs }) }];
    const mesh = { interface: "cos0", implementation: "kernel" as const, peers };
    const corrected = this.handshakes.correct(mesh, at * SECOND, wallTimeMs);
    this.isSilent = meshReach(corrected, wallTimeMs).silent.length > 0;
    this.report = meshReport(corrected, wallTimeMs);
    return corrected;
  }

  isSilent = false;
  report: unknown;
}

describe("handshakes by a clock that nobody sets", () => {
  it("a peer that was heard is not silent because the wall clock was set ahead", () => {
    const scene = new Scene();
    scene.look(0, 0, -10);
    scene.look(5, HOUR, -10);
    expect(scene.isSilent).to.equal(false);
    // It was heard anew, by whichever clock.
    scene.look(120, HOUR, 118);
    scene.look(250, HOUR, 118);
    expect(scene.isSilent).to.equal(false);
  });

  for (const [what, offset] of [
    ["as it is", 0],
    ["set ahead", HOUR],
    ["set back", -HOUR],
  ] as const)
    it(`a peer that is heard no more is silent after three minutes, the wall clock ${what}; and that is told once`, () => {
      const scene = new Scene();
      scene.look(0, 0, -10);
      scene.look(169, offset, -10);
      expect(scene.isSilent).to.equal(false);
      scene.look(171, offset, -10);
      expect(scene.isSilent).to.equal(true);
      const { report } = scene;
      scene.look(900, offset, -10);
      expect(scene.report).to.deep.equal(report);
    });

  it("an interface that is made anew knows of no handshake: who was heard on the former one is silent three minutes after that", () => {
    const scene = new Scene();
    scene.look(0, 0, -10);
    const { report } = scene;
    scene.look(5, 0, undefined);
    expect(scene.report).to.deep.equal(report);
    scene.look(169, 0, undefined);
    expect(scene.isSilent).to.equal(false);
    scene.look(171, 0, undefined);
    expect(scene.isSilent).to.equal(true);
  });

  it("what was old at the first look is old, and who was never heard is silent", () => {
    const scene = new Scene();
    scene.look(0, 0, -200);
    expect(scene.isSilent).to.equal(true);
    scene.look(5, 0, undefined);
    expect(scene.isSilent).to.equal(true);
  });
});
