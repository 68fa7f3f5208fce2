import { expect } from "chai";
import { runOnDebian } from "../slurm/support/on-debian.ts";
import type { Seen } from "./groups-on-debian.ts";

describe("groups: with Debian's groupadd and gpasswd", function () {
  this.timeout(300_000);
  let seen: Seen;

  before(async function () {
    const printed = await runOnDebian("../../accounts/groups-on-debian.ts");
    if (printed === undefined) return this.skip();
    seen = printed as Seen;
  });

  it("adds new accounts in the same pass, and uses neither a local account nor a local group", () => {
    expect(seen.added.lines).to.deep.equal(["lab:x:20000:ada.l,bob", "docker:x:20001:", "lab:!::ada.l,bob"]);
    expect(seen.added.groups?.problems?.map(({ group }) => group)).to.deep.equal(["docker"]);
    expect(seen.added.localIds).to.deep.equal([20_001]);
  });

  it("takes a removed user out of both files", () => {
    expect(seen.left.lines).to.include.members(["lab:x:20000:ada.l", "lab:!::ada.l"]);
  });

  it("empties a deleted group, and reports its GID", () => {
    expect(seen.deleted.lines).to.include.members(["lab:x:20000:", "lab:!::"]);
    expect(seen.deleted.retained).to.deep.equal([{ name: "@lab", uid: 20_000 }]);
  });

  it("frees a deleted group's name for a user", () => {
    expect(seen.renamed.lines).to.include("lab:x:10002:");
    expect(seen.renamed.problems).to.equal(undefined);
  });
});
