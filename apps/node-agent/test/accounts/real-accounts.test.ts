import { expect } from "chai";
import { runOnDebian } from "../slurm/support/on-debian.ts";

interface Settled {
  readonly did: readonly string[];
  readonly problems: readonly string[];
  readonly left: number;
  readonly id: string;
  readonly home: readonly string[];
}

describe("accounts: with Debian's useradd, sshd and sudo", function () {
  this.timeout(300_000);
  let seen: Readonly<Record<string, Settled>>;

  before(async function () {
    const printed = await runOnDebian("../../accounts/on-debian.ts");
    if (printed === undefined) return this.skip();
    seen = printed as typeof seen;
  });

  for (const [state, did] of [
    ["a group without its user", ["add-account", "set-ssh-keys"]],
    ["half an account", ["remove-half-account", "add-account", "set-ssh-keys"]],
    ["no home directory", []],
    ["nothing missing", []],
  ] as const) {
    it(`completes the account after ${state}, and creates none for the name of a local group`, () => {
      const settled = seen[state] ?? expect.fail("it was not tried");
      expect(settled.did).to.deep.equal(did);
      expect(settled.problems.join()).to.include("group docker already exists on this node");
      expect(settled.left).to.equal(0);
      expect(settled.id).to.match(
        /^uid=2000\(ada\) gid=2000\(ada\) groups=2000\(ada\),\d+\(cluster-os-users\)$/,
      );
      expect(settled.home).to.deep.equal(["700 ada:ada", "644 ada:ada"]);
    });
  }

  const all = ["ssh", "ssh as root", "sudo with the password", "has-login"];
  for (const [state, works] of Object.entries({
    user: ["ssh"],
    "administrator without a password": ["ssh", "ssh as root", "has-login"],
    administrator: all,
    disabled: [],
    "enabled again": all,
  })) {
    it(`${state}: ${works.join(", ") || "no access"}`, () => {
      expect(seen[state]).to.deep.equal({ left: 0, works });
    });
  }

  it("gives a name with a dot its own keys, a home and sudo", () => {
    expect(seen["a name with a dot"]).to.equal("ada.new:ada.new\nroot");
  });

  it("creates no local home during or after the switch to the shared /home", () => {
    expect(seen["homes after the switch"]).to.deep.equal(["", ""]);
  });
});
