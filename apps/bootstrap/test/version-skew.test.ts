import { generateIdentity } from "@cluster-os/identity";
import { seededRng } from "@cluster-os/std";
import { expect } from "chai";
import { areCompatibleVersions, versionBlocker, versionProblems } from "../src/protocol/version-skew.ts";

const { nodeId } = generateIdentity(seededRng(1));
const member = (version: string, status = "alive") => [{ nodeId, status, description: { version } }];

describe("version skew", () => {
  for (const [left, right, expected] of [
    ["0.1.0", "0.2.7-rc1", true],
    ["0.9.0", "0.10.0", true],
    ["0.9.0", "1.0.2", true],
    ["0.1.9", "0.3.0", false],
    ["0.1.0", "1.1.0", false],
    ["0.1.0", "2.0.0", false],
  ] as const) {
    it(`${left} and ${right} are ${expected ? "compatible" : "too far apart"}`, () => {
      expect([areCompatibleVersions(left, right), areCompatibleVersions(right, left)]).to.deep.equal([
        expected,
        expected,
      ]);
      expect(versionProblems(left, member(right))).to.have.length(expected ? 0 : 1);
    });
  }

  it("blocks autopilot only for a server that is running", () => {
    const seen = { own: "0.1.0", servers: [nodeId], members: member("0.3.0"), diagnostics: [] };
    const failed = { ...seen, members: member("0.3.0", "failed") };
    expect(versionBlocker(seen)).to.contain("0.3.0");
    expect(versionBlocker({ ...seen, servers: [] })).to.equal(undefined);
    expect(versionBlocker(failed)).to.equal(undefined);
    expect(
      versionBlocker({
        ...failed,
        diagnostics: [{ kind: "incompatible-version", nodeId, version: "2.0.0" }],
      }),
    ).to.contain("2.0.0");
  });
});
