import { expect } from "chai";
import { gapsOf, nextPart, overlaps, type Part } from "../src/parts.ts";
import { causeOf, describeDamaged } from "../src/restore/damage.ts";

/** Parts with these numbers of files, which start at "", "b", "c" and so on. */
function chain(...sizes: readonly number[]): Part[] {
  const bound = (index: number): string | undefined =>
    index < sizes.length ? " bcdef"[index]?.trim() : undefined;
  return sizes.map((files, index) => ({
    id: `p${index}`,
    from: bound(index) ?? "",
    to: bound(index + 1),
    files,
    bytes: 0,
  }));
}

describe("the parts of a backup", () => {
  for (const [what, done, earlier, expected] of [
    ["start small", [], [], { from: "", to: undefined, parent: undefined, weight: 100, limit: 100 }],
    [
      "keep their ranges",
      chain(100, 100, 100).slice(0, 1),
      chain(100, 100, 100),
      { from: "b", to: "c", parent: "p1", limit: 200 },
    ],
    ["absorb tiny ones, and keep the larger parent", [], chain(1, 100, 1, 100), { to: "d", parent: "p1" }],
    [
      "divide a backup that was one snapshot",
      chain(100, 0).slice(0, 1),
      chain(800),
      { from: "b", parent: "p0", weight: 200 },
    ],
    ["have a largest size", [], chain(1e9), { weight: 1000, limit: 2000 }],
  ] as const)
    it(what, () => void expect(nextPart(done, earlier, 100)).to.include(expected));

  it("hold the directories above their first path", () => {
    const range = { from: "home/a/x", to: "home/b" };
    const paths = ["home", "home/a", "home/a/w", "home/a/x", "home/a-b", "home/b", "shared"];
    expect(paths.filter((path) => overlaps(range, path))).to.deep.equal([
      "home",
      "home/a",
      "home/a/x",
      "home/a-b",
    ]);
  });

  it("show which of them is lost", () => {
    const parts = chain(1, 1, 1);
    expect(gapsOf(parts)).to.deep.equal([]);
    for (const [index, { from, to }] of parts.entries())
      expect(gapsOf(parts.toSpliced(index, 1))).to.deep.equal([{ from, to }]);
  });
});

describe("an error about one file of a restore", () => {
  for (const [message, cause] of [
    ["decrypting blob <data/1> from 2 failed: ciphertext verification failed", "damage"],
    ["StreamPack: <data/2> does not exist", "damage"],
    ["lchown /draft/timeout: no such file or directory", "consequence"],
    ["write /draft/a: no space left on device", "other"],
    ["StreamPack: dial tcp: connection refused", "other"],
  ] as const)
    it(`is ${cause}: ${message}`, () => void expect(causeOf(message, "/draft")).to.equal(cause));

  it("cannot control the terminal", () => {
    expect(describeDamaged({ path: "/a\n\x1b\x9b\u202e" })).to.match(/^[ -~]+$/);
  });
});
