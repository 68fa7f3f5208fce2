import { expect } from "chai";
import { lostLocksIn, lostLocksPauseMs, mayHaveLostSession, type FuseSessions } from "../../src/index.ts";

function sessions(address: string, ...renewals: number[]): FuseSessions {
  return { inst_str: address, sessions: renewals.map((count) => ({ cap_renew_seq: count })) };
}

describe("lost locks", () => {
  const changes: [string, FuseSessions | undefined, FuseSessions, boolean][] = [
    ["the first observation", undefined, sessions("a", 3), true],
    ["no change", sessions("a", 3), sessions("a", 3), false],
    ["a renewal", sessions("a", 3), sessions("a", 4), false],
    ["a new address", sessions("a", 3), sessions("b", 3), true],
    ["a session that has gone", sessions("a", 0), sessions("a"), true],
    ["a new session at the same address", sessions("a", 3), sessions("a", 1), true],
    ["the session after one that had gone", sessions("a"), sessions("a", 0), false],
  ];
  for (const [what, before, now, expected] of changes)
    it(`${what} ${expected ? "may mean" : "is not"} a lost session`, () => {
      expect(mayHaveLostSession(before, now)).to.equal(expected);
    });

  it("distinguishes marked files that are open from those that can leave the cache", () => {
    const others = [{}, { flags: 19 }];
    const open = { flags: 48, open_by_mode: [{ refs: 1 }, { refs: 0 }] };
    expect(lostLocksIn({ cache: others })).to.equal("none");
    expect(lostLocksIn({ cache: [...others, open] })).to.equal("open");
    expect(lostLocksIn({ cache: [open, { flags: 48, open_by_mode: [{ refs: 0 }] }] })).to.equal("closed");
    expect(lostLocksIn({ cache: [{ flags: 32 }] })).to.equal("closed");
  });

  it("backs off from five seconds to five minutes", () => {
    expect([0, 600_000, 86_400_000].map(lostLocksPauseMs)).to.deep.equal([5_000, 60_000, 300_000]);
  });
});
