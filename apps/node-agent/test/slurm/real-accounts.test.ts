import { expect } from "chai";
import { runOnDebian } from "./support/on-debian.ts";

interface Settled {
  readonly did: readonly string[];
  readonly problems: readonly string[];
  /** What was left to do. */
  readonly after: number;
  readonly id: string;
  readonly home: readonly string[];
}

describe("slurm: accounts by Debian's own programs", function () {
  this.timeout(120_000);
  let seen: Readonly<Record<string, Settled>>;

  before(async function () {
    const printed = await runOnDebian("settle-accounts.ts");
    if (printed === undefined) return this.skip();
    seen = printed as typeof seen;
  });

  for (const [state, did] of [
    ["a group without its user", ["add-account", "make-home", "set-ssh-keys"]],
    ["half an account", ["remove-half-account", "add-account", "make-home", "set-ssh-keys"]],
    ["no home directory", ["make-home"]],
    ["nothing missing", []],
  ] as const) {
    it(`one user is whole after ${state}, and another whose name is a group's has none`, () => {
      const settled = seen[state] ?? expect.fail("it was not tried");
      expect(settled.did).to.deep.equal(did);
      expect(settled.problems.join()).to.include("group docker already exists on this node");
      expect(settled.after).to.equal(0);
      expect(settled.id).to.match(
        /^uid=2000\(ada\) gid=2000\(ada\) groups=2000\(ada\),\d+\(cluster-os-users\)$/,
      );
      expect(settled.home).to.deep.equal(["700 ada:ada", "644 ada:ada"]);
    });
  }
});
