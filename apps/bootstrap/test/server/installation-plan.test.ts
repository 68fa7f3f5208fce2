import { spawnSync } from "node:child_process";
import { expect } from "chai";
import { isInstallationDue } from "../../src/server/installation-plan.ts";

describe("isInstallationDue", () => {
  const table = [
    { name: "nothing is installed", installed: undefined, own: "0.1.0 a", due: true },
    { name: "the same", installed: "0.1.0 a", own: "0.1.0 a", due: false },
    { name: "another build of the version", installed: "0.1.0 a", own: "0.1.0 b", due: true },
    { name: "a newer version", installed: "0.9.0 a", own: "0.10.0 a", due: true },
    { name: "an older version", installed: "0.10.0 a", own: "0.9.9 b", due: false },
    { name: "the release after its candidate", installed: "1.0.0-rc1 a", own: "1.0.0 b", due: true },
    { name: "a candidate after its release", installed: "1.0.0 a", own: "1.0.0-rc2 b", due: false },
    { name: "a later candidate", installed: "1.0.0-rc1 a", own: "1.0.0-rc2 b", due: true },
  ] as const;
  const of = (text: string): { version: string; digest: string } => {
    const [version = "", digest = ""] = text.split(" ");
    return { version, digest };
  };
  for (const { name, installed, own, due } of table) {
    it(`${name}: ${due ? "yes" : "no"}`, () => {
      expect(isInstallationDue(installed === undefined ? undefined : of(installed), of(own))).to.equal(due);
    });
  }
});

describe("Debian's version suffixes", () => {
  it("installs a rebuild, and a release over its candidate", () => {
    const isDue = (installed: string, own: string): boolean =>
      isInstallationDue({ version: installed, digest: "a" }, { version: own, digest: "b" });
    expect(isDue("0.1.0", "0.1.0+1")).to.equal(true);
    expect(isDue("0.2.0~rc1", "0.2.0")).to.equal(true);
    expect(isDue("0.2.0", "0.2.0~rc1")).to.equal(false);
  });
});

describe("the versions of development builds", () => {
  const ascending = [
    "0.1.0",
    "0.1.0+9",
    "0.2.0~dev.20260314093000.99",
    "0.2.0~dev.20260314093000.100",
    "0.2.0~dev.20260314093000.100+5",
    "0.2.0~dev.20260314093000.100.1",
    "0.2.0~dev.20260315000000.1",
    "0.2.0~rc9",
    "0.2.0~rc10",
    "0.2.0",
    "0.2.0a",
    "0.2.0+dev.20260402110000.630",
    "0.2.1~dev.20260403000000.631",
    "0.10.0",
  ];

  it("are installed only in the order that dpkg gives them", () => {
    for (const [at, older] of ascending.entries()) {
      for (const newer of ascending.slice(at + 1)) {
        const [low, high] = [
          { version: older, digest: "a" },
          { version: newer, digest: "b" },
        ];
        const due = [isInstallationDue(low, high), isInstallationDue(high, low)];
        expect(due, `${older} and ${newer}`).to.deep.equal([true, false]);
        expect(spawnSync("dpkg", ["--compare-versions", older, "lt", newer]).status, older).to.equal(0);
      }
    }
  });
});
